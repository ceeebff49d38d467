import { type Node, type Operand, type ParsedTemplate, type Pipeline, show, sprintf } from '@tandem/go/template';

/** Stands for text that is only known when the template runs. */
export const COMPUTED = '‹computed›';

/** Branches multiply the texts that a value may have. */
const MAX_TEXTS = 16;
const VERB = /%[-+# 0]*\d*(?:\.\d*)?(?:\[(\d+)\])?(.)/gsu;

/** The texts that a value may have. */
type Texts = readonly string[];

const UNKNOWN: Texts = [COMPUTED];

/** Returns the texts that a template may pass to `query`. It follows constants, variables, `print` and `printf`. */
export function findQueries({ body, definitions }: ParsedTemplate): readonly string[] {
  const search = new QuerySearch(definitions);
  search.inBlock(body, UNKNOWN, new Map());
  return [...search.found];
}

/** Each variable has a cell, so that an assignment in an inner block reaches the outer one. */
type Variables = Map<string, { texts: Texts }>;

class QuerySearch {
  readonly found = new Set<string>();
  readonly #definitions: ParsedTemplate['definitions'];
  readonly #invoked = new Set<string>();

  constructor(definitions: ParsedTemplate['definitions']) {
    this.#definitions = definitions;
  }

  inBlock(nodes: readonly Node[], dot: Texts, outer: Variables): void {
    const variables = new Map(outer);
    for (const node of nodes) {
      if (node.kind === 'action') this.#evaluate(node.pipeline, dot, variables);
      else if (node.kind === 'template') {
        this.#invoke(node.name, node.pipeline === undefined ? UNKNOWN : this.#evaluate(node.pipeline, dot, variables));
      } else if ('body' in node) {
        const inner = new Map(variables);
        const value = this.#evaluate(node.pipeline, dot, inner);
        this.inBlock(node.body, { if: dot, with: value, range: UNKNOWN }[node.kind], inner);
        this.inBlock(node.otherwise, dot, inner);
      }
    }
  }

  #invoke(name: string, dot: Texts): void {
    const key = JSON.stringify([name, dot]);
    // A template that calls itself with ever longer texts would never end.
    if (this.#invoked.has(key) || this.#invoked.size >= MAX_TEXTS * this.#definitions.size) return;
    this.#invoked.add(key);
    this.inBlock(this.#definitions.get(name) ?? [], dot, new Map([['$', { texts: dot }]]));
  }

  #evaluate({ commands, variables: names, assigns }: Pipeline, dot: Texts, variables: Variables): Texts {
    let piped: readonly Texts[] = [];
    for (const [head, ...operands] of commands) {
      const args = [...operands.map((operand) => this.#textsOf(operand, dot, variables)), ...piped];
      piped = [head.kind === 'function' ? this.#call(head.name, args) : this.#textsOf(head, dot, variables)];
    }
    const [texts = UNKNOWN] = piped;
    for (const name of names) {
      const cell = assigns ? variables.get(name) : undefined;
      if (cell === undefined) variables.set(name, { texts });
      else cell.texts = bounded([...cell.texts, ...texts]);
    }
    return texts;
  }

  #textsOf(operand: Operand, dot: Texts, variables: Variables): Texts {
    if (operand.kind === 'constant') return [show(operand.value)];
    if (operand.kind === 'dot') return dot;
    if (operand.kind === 'variable') return variables.get(operand.name)?.texts ?? UNKNOWN;
    if (operand.kind === 'pipeline') return this.#evaluate(operand, dot, variables);
    // The receiver of a field may hold a query, as in `(query "up" | first).Value`.
    if (operand.kind === 'field') this.#textsOf(operand.of, dot, variables);
    return UNKNOWN;
  }

  #call(name: string, args: readonly Texts[]): Texts {
    if (name === 'query') for (const text of args[0] ?? []) this.found.add(text);
    if (name !== 'print' && name !== 'printf') return UNKNOWN;
    if (args.reduce((product, texts) => product * texts.length, 1) > MAX_TEXTS) return UNKNOWN;
    const choices = args.reduce<readonly Texts[]>(
      (all, texts) => all.flatMap((some) => texts.map((text) => [...some, text])),
      [[]],
    );
    return bounded(choices.map((texts) => (name === 'print' ? texts.join('') : formatted(texts))));
  }
}

function formatted([format = '', ...args]: Texts): string {
  let next = 0;
  return format.replaceAll(VERB, (_, position: string | undefined, verb: string) => {
    if (verb === '%') return '%';
    if (position !== undefined) next = Number(position) - 1;
    const text = args[next++] ?? COMPUTED;
    return verb === 'q' ? sprintf('%q', [text]) : text;
  });
}

/** Variables that are joined to themselves double in length each time. */
function bounded(texts: Texts): Texts {
  const distinct = [...new Set(texts)];
  return distinct.length > MAX_TEXTS || distinct.some(({ length }) => length > 10_000) ? UNKNOWN : distinct;
}
