import { type Position, TemplateError, type TemplateFile } from '../values/errors.ts';
import { MAX_DEPTH } from '../values/limits.ts';
import { type Token, tokenize } from './lexer.ts';
import { characterLiteral, numberLiteral, stringLiteral } from './literals.ts';
import {
  type BranchNode,
  type Command,
  isBlank,
  type Node,
  type Operand,
  type ParsedTemplate,
  type Pipeline,
} from './tree.ts';

type FunctionNames = Pick<ReadonlySet<string>, 'has'>;

const BUILT_IN: ReadonlySet<string> = new Set(
  'and or not len index slice print printf println html js urlquery call eq ne lt le gt ge'.split(' '),
);

/** Parses a template that may call Go's built-in functions and the given ones. Throws a `TemplateError`. */
export function parseTemplate(source: TemplateFile, functions: FunctionNames): ParsedTemplate {
  return new Parser(source, functions).parse();
}

/** Returns the first syntax error, or `undefined`. Missing fields and templates only show up at execution. */
export function templateProblem(text: string, functions: FunctionNames): string | undefined {
  try {
    parseTemplate({ name: '', text }, functions);
    return undefined;
  } catch (error) {
    if (error instanceof TemplateError) return error.reason;
    throw error;
  }
}

/** Nodes, and the `end`, `else` or end of file that follows them. */
interface Block {
  readonly nodes: readonly Node[];
  readonly end: Token;
}

class Parser {
  readonly #tokens: readonly Token[];
  readonly #eof: Token;
  readonly #functions: FunctionNames;
  readonly #definitions = new Map<string, readonly Node[]>();
  #next = 0;
  #variables = ['$'];
  #inRange = false;
  #depth = 0;

  constructor(source: TemplateFile, functions: FunctionNames) {
    this.#tokens = tokenize(source);
    this.#eof = { kind: 'eof', text: '', at: { source, offset: source.text.length }, spaced: false };
    this.#functions = functions;
  }

  parse(): ParsedTemplate {
    const { nodes, end } = this.#block();
    if (end.kind !== 'eof') throw new TemplateError(end.at, `unexpected {{${end.text}}}`);
    return { body: nodes, definitions: this.#definitions };
  }

  #block(): Block {
    const nodes: Node[] = [];
    for (;;) {
      const token = this.#take();
      const keyword = this.#peek();
      if (token.kind === 'eof') return { nodes, end: token };
      if (token.kind === 'text') nodes.push({ kind: 'text', text: token.text, at: token.at });
      else if (this.#accept('end') || this.#accept('else')) return { nodes, end: keyword };
      else if (this.#accept('define')) this.#define(keyword);
      else nodes.push(this.#action());
    }
  }

  #action(): Node {
    const { text, at } = this.#peek();
    switch (text) {
      case 'if':
      case 'with':
      case 'range':
        return this.#nested(at, () => this.#branch(text));
      case 'template':
      case 'block':
        return this.#invocation();
      case 'break':
      case 'continue':
        if (!this.#inRange) throw new TemplateError(at, `{{${text}}} outside {{range}}`);
        this.#take();
        this.#close(text);
        return { kind: text, at };
      default:
        return { kind: 'action', pipeline: this.#closedPipeline('command'), at };
    }
  }

  #branch(kind: BranchNode['kind']): BranchNode {
    const keyword = this.#take();
    const scope = this.#variables.length;
    const inRange = this.#inRange;
    const pipeline = this.#closedPipeline(kind);
    this.#inRange ||= kind === 'range';
    const body = this.#block();
    this.#inRange = inRange;
    let otherwise: readonly Node[] = [];
    if (body.end.text !== 'else') {
      this.#ended(body, keyword);
    } else if (kind !== 'range' && this.#peek().text === kind) {
      otherwise = [this.#action()];
    } else {
      this.#close('else');
      otherwise = this.#ended(this.#block(), keyword);
    }
    this.#variables.length = scope;
    return { kind, pipeline, body: body.nodes, otherwise, at: keyword.at };
  }

  #ended({ nodes, end }: Block, keyword: Token): readonly Node[] {
    if (end.kind === 'eof') throw new TemplateError(keyword.at, `unexpected EOF: {{${keyword.text}}} has no {{end}}`);
    if (end.text === 'else') throw new TemplateError(end.at, 'expected end; found {{else}}');
    this.#close('end');
    return nodes;
  }

  #define(keyword: Token): void {
    if (this.#depth > 0) throw new TemplateError(keyword.at, 'unexpected {{define}}');
    const name = this.#templateName(keyword);
    this.#close('define clause');
    this.#definition(name, keyword);
  }

  #invocation(): Node {
    const keyword = this.#take();
    const name = this.#templateName(keyword);
    const isBlock = keyword.text === 'block';
    const pipeline = !isBlock && this.#accept('}}') ? undefined : this.#closedPipeline(`${keyword.text} clause`);
    if (isBlock) this.#definition(name, keyword);
    return { kind: 'template', name, pipeline, at: keyword.at };
  }

  #templateName(keyword: Token): string {
    const token = this.#take();
    if (token.kind !== 'string') throw unexpected(token, `${keyword.text} clause`);
    return stringLiteral(token);
  }

  #definition(name: string, keyword: Token): void {
    const outer = [this.#variables, this.#inRange] as const;
    this.#variables = ['$'];
    this.#inRange = false;
    const nodes = this.#nested(keyword.at, () => this.#ended(this.#block(), keyword));
    [this.#variables, this.#inRange] = outer;
    if (isBlank(this.#definitions.get(name) ?? [])) this.#definitions.set(name, nodes);
    else if (!isBlank(nodes)) throw new TemplateError(keyword.at, `multiple definition of template "${name}"`);
  }

  #closedPipeline(context: string): Pipeline {
    const pipeline = this.#pipeline(context);
    this.#close(context);
    return pipeline;
  }

  #pipeline(context: string): Pipeline {
    const { at } = this.#peek();
    const { variables, assigns } = this.#declaration(context);
    const commands: Command[] = [];
    while (!this.#atPipelineEnd()) {
      const command = this.#command();
      const [head] = command;
      if (commands.push(command) > MAX_DEPTH) throw tooDeep(head.at);
      if (commands.length > 1 && (head.kind === 'constant' || head.kind === 'dot')) {
        throw new TemplateError(head.at, `non executable command in pipeline stage ${commands.length}`);
      }
    }
    if (commands.length === 0) throw new TemplateError(at, `missing value for ${context}`);
    return { kind: 'pipeline', variables, assigns, commands, at };
  }

  #declaration(context: string): Pick<Pipeline, 'variables' | 'assigns'> {
    if (this.#peek().kind !== 'variable' || ![':=', '=', ','].includes(this.#peek(1).text)) {
      return { variables: [], assigns: false };
    }
    const variables = [this.#take().text];
    if (context === 'range' && this.#peek(1).kind === 'variable' && this.#accept(','))
      variables.push(this.#take().text);
    const operator = this.#take();
    if (operator.text !== ':=' && operator.text !== '=') throw unexpected(operator, 'declaration');
    if (operator.text === '=' && !operator.spaced) throw new TemplateError(operator.at, 'missing space before =');
    this.#variables.push(...variables);
    return { variables, assigns: operator.text === '=' };
  }

  #command(): Command {
    const command: [Operand, ...Operand[]] = [this.#operand()];
    while (!this.#atPipelineEnd() && !this.#accept('|')) {
      if (!this.#peek().spaced) throw unexpected(this.#peek(), 'operand');
      command.push(this.#operand());
    }
    return command;
  }

  #operand(): Operand {
    let operand = this.#term();
    for (let depth = 0; this.#peek().kind === 'field' && !this.#peek().spaced; depth++) {
      const { text, at } = this.#take();
      if (operand.kind === 'constant' || operand.kind === 'dot') throw new TemplateError(at, 'unexpected . after term');
      if (depth === MAX_DEPTH) throw tooDeep(at);
      operand = { kind: 'field', of: operand, name: text.slice(1), at };
    }
    return operand;
  }

  #term(): Operand {
    const token = this.#take();
    const { kind, text, at } = token;
    if (kind === 'field') return { kind, of: { kind: 'dot', at }, name: text.slice(1), at };
    if (kind === 'string') return { kind: 'constant', value: stringLiteral(token), at };
    if (kind === 'number') return { kind: 'constant', value: numberLiteral(token), at };
    if (kind === 'character') return { kind: 'constant', value: characterLiteral(token), at };
    if (kind === 'word') return this.#word(token);
    if (kind === 'variable') {
      if (!this.#variables.includes(text)) throw new TemplateError(at, `undefined variable "${text}"`);
      return { kind, name: text, at };
    }
    if (text === '.') return { kind: 'dot', at };
    if (text !== '(') throw unexpected(token, 'command');
    const pipeline = this.#nested(at, () => this.#pipeline('parenthesized pipeline'));
    if (!this.#accept(')')) throw new TemplateError(at, 'unclosed left paren');
    return pipeline;
  }

  #word({ text, at }: Token): Operand {
    if (text === 'nil') return { kind: 'constant', value: null, at };
    if (text === 'true' || text === 'false') return { kind: 'constant', value: text === 'true', at };
    if (BUILT_IN.has(text) || this.#functions.has(text)) return { kind: 'function', name: text, at };
    throw new TemplateError(at, `function "${text}" not defined`);
  }

  #nested<T>(at: Position, parse: () => T): T {
    if (++this.#depth > MAX_DEPTH) throw tooDeep(at);
    const parsed = parse();
    this.#depth--;
    return parsed;
  }

  #atPipelineEnd(): boolean {
    return this.#peek().kind === 'close' || this.#peek().text === ')';
  }

  #close(context: string): void {
    if (!this.#accept('}}')) throw unexpected(this.#peek(), context);
  }

  #accept(text: string): boolean {
    const matches = this.#peek().text === text;
    if (matches) this.#next++;
    return matches;
  }

  #peek(ahead = 0): Token {
    return this.#tokens[this.#next + ahead] ?? this.#eof;
  }

  #take(): Token {
    return this.#tokens[this.#next++] ?? this.#eof;
  }
}

function unexpected({ text, at }: Token, context: string): TemplateError {
  return new TemplateError(at, `unexpected <${text}> in ${context}`);
}

function tooDeep(at: Position): TemplateError {
  return new TemplateError(at, `nested deeper than ${MAX_DEPTH} levels`);
}
