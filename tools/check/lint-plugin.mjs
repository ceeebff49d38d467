import { layers } from './lint-layers.mjs';
import { noSpreadLiteral } from './lint-spreads.mjs';

export default { meta: { name: 'tandem' }, rules: { layers, 'no-spread-literal': noSpreadLiteral } };
