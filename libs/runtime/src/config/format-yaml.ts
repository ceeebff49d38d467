import { Document, isScalar, Scalar, type ScalarTag, visit } from 'yaml';

/** Text that may go without quotes, unless it reads as another type, such as `no` or `1e3`. */
const PLAIN = /^[\p{L}\p{N}_][\p{L}\p{N}_ ./:-]*$/u;
const INVISIBLE = /(?!\n)[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\uFFFE\uFFFF]/gu;

/** YAML 1.1 reads `1e-7` as text, because it has no point. */
const EXPONENT: ScalarTag = {
  tag: 'tag:yaml.org,2002:float',
  default: true,
  identify: (value) => typeof value === 'number' && /^-?\de/u.test(String(value)),
  test: /^-?\d\.0e[-+]\d+$/u,
  resolve: Number,
  stringify: (node) => String(node.value).replace('e', '.0e'),
};

/**
 * Formats what `JSON.stringify` would keep of a value as YAML, without a final line break. Readers of YAML 1.1 and 1.2
 * get the same strings back, and control and invisible characters are escaped.
 */
export function formatYaml(value: unknown): string {
  const document = new Document(JSON.parse(JSON.stringify(value)), {
    compat: 'yaml-1.1',
    customTags: (tags) => [EXPONENT, ...tags],
  });
  visit(document, (_key, node) => {
    if (isScalar(node) && typeof node.value === 'string' && !PLAIN.test(node.value)) node.type = Scalar.QUOTE_DOUBLE;
  });
  return document.toString({ lineWidth: 0, doubleQuotedAsJSON: true }).slice(0, -1).replaceAll(INVISIBLE, escape);
}

/** Such characters only occur between double quotes. */
function escape(character: string): string {
  const hex = (character.codePointAt(0) ?? 0).toString(16);
  return hex.length > 4 ? `\\U${hex.padStart(8, '0')}` : `\\u${hex.padStart(4, '0')}`;
}
