import { type Refuse } from '@tandem/alertmanager/go-yaml';
import { type AggregationOutput, OUTPUT_NAMES } from '../../engine/stream-aggregation/stream-aggregation.ts';

const QUANTILES = /^quantiles\((?<phis>.*)\)$/su;

/** Parses and validates the list of outputs. */
export function readOutputs(written: readonly string[], refuse: Refuse): readonly AggregationOutput[] {
  if (written.length === 0) refuse(`outputs: expected at least one of ${OUTPUT_NAMES.join(', ')}`);
  const outputs = written.flatMap((text) => readOutput(text, refuse));
  const seen = new Set<string>();
  for (const { name } of outputs) {
    if (seen.has(name))
      refuse(`outputs: ${name} is there twice${name === 'quantiles' ? '; put all into one' : ''}`, 'outputs');
    seen.add(name);
  }
  return outputs;
}

function readOutput(text: string, refuse: Refuse): readonly AggregationOutput[] {
  if (text.startsWith('quantiles')) return readQuantiles(text, refuse);
  const name = OUTPUT_NAMES.find((known) => known === text);
  if (name !== undefined) return [{ name, phis: [] }];
  refuse(`outputs: there is no ${JSON.stringify(text)}; expected ${OUTPUT_NAMES.join(', ')}`, 'outputs');
  return [];
}

function readQuantiles(text: string, refuse: Refuse): readonly AggregationOutput[] {
  const written = QUANTILES.exec(text)?.groups?.['phis']?.split(',') ?? [];
  const phis = written.map((phi) => (phi.trim() === '' ? NaN : Number(phi)));
  if (phis.length > 0 && phis.every((phi) => phi >= 0 && phi <= 1)) return [{ name: 'quantiles', phis }];
  refuse(`outputs: ${JSON.stringify(text)}: expected quantiles(0.5, 0.9) with numbers from 0 to 1`, 'outputs');
  return [];
}
