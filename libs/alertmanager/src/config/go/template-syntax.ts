/** Functions every Go template has. */
const BUILT_IN = 'and or not len index slice print printf println html js urlquery call eq ne lt le gt ge'.split(' ');

/** Functions that Alertmanager adds. */
export const TEMPLATE_FUNCTIONS: ReadonlySet<string> = new Set(
  (
    'toUpper toLower title trimSpace join match safeHtml safeUrl urlUnescape reReplaceAll stringSlice routeLabels date ' +
    'tz now since humanizeDuration toDate mustToDate toJson base64encode base64decode list append dict'
  ).split(' '),
);

/**
 * Returns the first syntax error in a Go template, or `undefined`. It checks actions, nesting, pipelines and the names
 * of functions and variables. Missing fields and templates only show up at execution.
 */
export function templateProblem(text: string, functions: ReadonlySet<string>): string | undefined {
  try {
    new TemplateChecker(templateActions(text), functions).check();
    return undefined;
  } catch (error) {
    if (error instanceof TemplateSyntaxError) return error.message;
    throw error;
  }
}

type Terminator = 'end' | 'else' | 'eof';

class TemplateChecker {
  readonly #actions: Iterator<TemplateAction>;
  readonly #functions: ReadonlySet<string>;
  #variables: string[] = ['$'];
  #tokens: TemplateAction = [];
  #at = 0;
  #ranges = 0;
  #depth = 0;

  constructor(actions: Iterator<TemplateAction>, functions: ReadonlySet<string>) {
    this.#actions = actions;
    this.#functions = new Set([...BUILT_IN, ...functions]);
  }

  check(): void {
    const terminator = this.#list();
    if (terminator !== 'eof') throw new TemplateSyntaxError(`unexpected {{${terminator}}}`);
  }

  #list(): Terminator {
    for (;;) {
      const next = this.#actions.next();
      if (next.done === true) return 'eof';
      this.#tokens = next.value;
      this.#at = 0;
      const first = this.#tokens[0];
      if (first?.kind === 'identifier' && (first.text === 'end' || first.text === 'else')) {
        this.#at = 1;
        if (first.text === 'end') this.#close('end');
        return first.text;
      }
      this.#action(first);
    }
  }

  #action(first: TemplateToken | undefined): void {
    const keyword = first?.kind === 'identifier' ? first.text : '';
    const branch = keyword === 'if' || keyword === 'with' || keyword === 'range';
    if (!['define', 'block', 'template', 'break', 'continue'].includes(keyword) && !branch) {
      this.#pipeline('command');
      this.#close('command');
      return;
    }
    this.#at = 1;
    if (branch) this.#branch(keyword);
    else if (keyword === 'break' || keyword === 'continue') this.#loopControl(keyword);
    else this.#named(keyword);
  }

  #branch(keyword: string): void {
    const outer = this.#variables.length;
    this.#pipeline(keyword);
    this.#close(keyword);
    if (keyword === 'range') this.#ranges++;
    const terminator = this.#body(keyword);
    if (keyword === 'range') this.#ranges--;
    if (terminator === 'else') this.#elseBranch(keyword);
    this.#variables.length = outer;
  }

  #elseBranch(keyword: string): void {
    const next = this.#tokens[this.#at];
    if (next?.kind === 'identifier' && next.text === keyword && keyword !== 'range') {
      this.#at++;
      this.#branch(keyword);
      return;
    }
    this.#close('else');
    if (this.#body('else') === 'else') throw new TemplateSyntaxError('expected end; found {{else}}');
  }

  #body(keyword: string): Terminator {
    this.#depth++;
    const terminator = this.#list();
    this.#depth--;
    if (terminator === 'eof') throw new TemplateSyntaxError(`unexpected EOF: {{${keyword}}} has no {{end}}`);
    return terminator;
  }

  #loopControl(keyword: string): void {
    if (this.#ranges === 0) throw new TemplateSyntaxError(`{{${keyword}}} outside {{range}}`);
    this.#close(keyword);
  }

  /** Checks `define`, `block` and `template`, which all start with a name. */
  #named(keyword: string): void {
    const name = this.#consume();
    if (name?.kind !== 'string')
      throw new TemplateSyntaxError(`unexpected ${describeToken(name)} in ${keyword} clause`);
    if (keyword === 'define' && this.#depth > 0) throw new TemplateSyntaxError('unexpected {{define}}');
    if (keyword === 'block' || (keyword === 'template' && this.#at < this.#tokens.length)) this.#pipeline(keyword);
    this.#close(keyword);
    if (keyword === 'template') return;
    const outer = { variables: this.#variables, ranges: this.#ranges };
    this.#variables = ['$'];
    this.#ranges = 0;
    if (this.#body(keyword) === 'else') throw new TemplateSyntaxError(`unexpected {{else}} in ${keyword} clause`);
    this.#variables = outer.variables;
    this.#ranges = outer.ranges;
  }

  #pipeline(context: string): void {
    this.#declaration(context);
    for (let stage = 1; ; stage++) {
      this.#command(context, stage);
      if (this.#tokens[this.#at]?.kind !== '|') return;
      this.#at++;
    }
  }

  /** Checks `$x :=` and `$x =`, and in a range also `$i, $x :=`. */
  #declaration(context: string): void {
    const [first, second, third, operator] = this.#tokens.slice(this.#at, this.#at + 4);
    if (first?.kind !== 'variable') return;
    if (isAssignment(second)) {
      this.#assign([first], second);
    } else if (context === 'range' && second?.kind === ',' && third?.kind === 'variable') {
      if (!isAssignment(operator)) throw new TemplateSyntaxError('range can only initialize variables');
      this.#assign([first, third], operator);
    }
  }

  #assign(variables: readonly TemplateToken[], operator: TemplateToken | undefined): void {
    this.#at += variables.length * 2;
    for (const variable of variables) {
      if (operator?.kind === ':=') this.#variables.push(variable.text);
      else this.#checkDeclared(variable);
    }
  }

  #checkDeclared(variable: TemplateToken): void {
    if (!this.#variables.includes(variable.text))
      throw new TemplateSyntaxError(`undefined variable "${variable.text}"`);
  }

  #command(context: string, stage: number): void {
    const first = this.#tokens[this.#at];
    if (first === undefined || !startsOperand(first)) {
      throw new TemplateSyntaxError(`missing value for ${stage === 1 ? context : 'command'}`);
    }
    if (stage > 1 && !isExecutable(first)) {
      throw new TemplateSyntaxError(`non executable command in pipeline stage ${stage}`);
    }
    this.#operand();
    for (let next = this.#tokens[this.#at]; startsOperand(next); next = this.#tokens[this.#at]) {
      if (next?.spaced === false) throw new TemplateSyntaxError(`unexpected ${describeToken(next)} in operand`);
      this.#operand();
    }
  }

  #operand(): void {
    const token = this.#consume();
    if (token?.kind === 'variable') this.#checkDeclared(token);
    else if (token?.kind === 'identifier') this.#identifier(token);
    else if (token?.kind === '(') this.#parenthesised();
    for (let next = this.#tokens[this.#at]; isChained(next); next = this.#tokens[this.#at]) {
      if (token !== undefined && UNCHAINED.has(token.kind)) {
        throw new TemplateSyntaxError(`unexpected . after term ${describeToken(token)}`);
      }
      this.#at++;
    }
  }

  #parenthesised(): void {
    this.#pipeline('parenthesized pipeline');
    if (this.#consume()?.kind !== ')') throw new TemplateSyntaxError('unclosed left paren');
  }

  #identifier({ text }: TemplateToken): void {
    if (['true', 'false', 'nil'].includes(text) || this.#functions.has(text)) return;
    throw new TemplateSyntaxError(`function "${text}" not defined`);
  }

  #consume(): TemplateToken | undefined {
    return this.#tokens[this.#at++];
  }

  #close(context: string): void {
    const rest = this.#tokens[this.#at];
    if (rest !== undefined) throw new TemplateSyntaxError(`unexpected ${describeToken(rest)} in ${context}`);
  }
}

/** Tokens that cannot be followed by a field access. */
const UNCHAINED: ReadonlySet<TemplateToken['kind']> = new Set(['number', 'string', 'character', 'dot']);

function isChained(token: TemplateToken | undefined): boolean {
  return token?.kind === 'field' && !token.spaced;
}

function isAssignment(token: TemplateToken | undefined): boolean {
  return token?.kind === ':=' || token?.kind === '=';
}

function startsOperand(token: TemplateToken | undefined): boolean {
  return token !== undefined && !['|', ')', ',', ':=', '='].includes(token.kind);
}

function isExecutable({ kind, text }: TemplateToken): boolean {
  if (kind === 'identifier') return !['true', 'false', 'nil'].includes(text);
  return kind === 'field' || kind === 'variable' || kind === '(';
}

function describeToken(token: TemplateToken | undefined): string {
  return token === undefined ? 'end of action' : `<${token.text}>`;
}

/** A token inside a Go template action. */
interface TemplateToken {
  readonly kind:
    | 'identifier'
    | 'field'
    | 'variable'
    | 'dot'
    | 'number'
    | 'string'
    | 'character'
    | '('
    | ')'
    | '|'
    | ','
    | ':='
    | '=';
  readonly text: string;
  /** Whether whitespace precedes the token. Operands must be separated by whitespace. */
  readonly spaced: boolean;
}

/** The tokens of one `{{ … }}` action. */
type TemplateAction = readonly TemplateToken[];

class TemplateSyntaxError extends Error {}

const TOKEN_PATTERNS: readonly (readonly [TemplateToken['kind'], RegExp])[] = [
  ['string', /"(?:\\.|[^"\\\n])*"|`[^`]*`/uy],
  ['character', /'(?:\\.|[^'\\\n])+'/uy],
  [
    'number',
    /[-+]?(?:0[xX][\da-fA-F_]+|0[bB][01_]+|0[oO][0-7_]+|(?:\d[\d_]*)?\.?\d[\d_]*\.?(?:[eE][-+]?\d+)?)i?(?![\w.])/uy,
  ],
  ['variable', /\$[\p{L}\p{Nd}_]*/uy],
  ['field', /\.[\p{L}_][\p{L}\p{Nd}_]*/uy],
  ['dot', /\./uy],
  ['identifier', /[\p{L}_][\p{L}\p{Nd}_]*/uy],
  [':=', /:=/uy],
  ['=', /=/uy],
  ['(', /\(/uy],
  [')', /\)/uy],
  ['|', /\|/uy],
  [',', /,/uy],
];

const SPACE = /[ \t\r\n]*/uy;
/** The end of an action, with its trim marker. */
const CLOSE = /(?:[ \t\r\n]-)?\}\}/uy;
const COMMENT = /\{\{(?:-[ \t\r\n])?\/\*/uy;
const COMMENT_END = /\*\/(?:[ \t\r\n]-)?\}\}/uy;

/** Yields a template's actions in order and skips comments. */
function* templateActions(text: string): Generator<TemplateAction> {
  let at = text.indexOf('{{');
  while (at !== -1) {
    COMMENT.lastIndex = at;
    if (COMMENT.test(text)) {
      at = endOfComment(text, COMMENT.lastIndex);
    } else {
      const action = readAction(text, at + 2);
      yield action.tokens;
      at = action.end;
    }
    at = text.indexOf('{{', at);
  }
}

function endOfComment(text: string, from: number): number {
  const end = text.indexOf('*/', from);
  if (end === -1) throw new TemplateSyntaxError('unclosed comment');
  COMMENT_END.lastIndex = end;
  if (!COMMENT_END.test(text)) throw new TemplateSyntaxError('comment ends before closing delimiter');
  return COMMENT_END.lastIndex;
}

function readAction(text: string, from: number): { readonly tokens: TemplateAction; readonly end: number } {
  const tokens: TemplateToken[] = [];
  let at = /^-[ \t\r\n]/u.test(text.slice(from, from + 2)) ? from + 1 : from;
  for (;;) {
    CLOSE.lastIndex = at;
    if (CLOSE.test(text)) return { tokens, end: CLOSE.lastIndex };
    SPACE.lastIndex = at;
    SPACE.test(text);
    const start = SPACE.lastIndex;
    CLOSE.lastIndex = start;
    if (CLOSE.test(text)) return { tokens, end: CLOSE.lastIndex };
    if (start >= text.length) throw new TemplateSyntaxError('unclosed action');
    const token = readToken(text, start, start > at);
    tokens.push(token);
    at = start + token.text.length;
  }
}

function readToken(text: string, at: number, spaced: boolean): TemplateToken {
  for (const [kind, pattern] of TOKEN_PATTERNS) {
    pattern.lastIndex = at;
    const match = pattern.exec(text)?.[0];
    if (match !== undefined && match !== '') return { kind, text: match, spaced };
  }
  const character = text.charAt(at);
  if (character === '"') throw new TemplateSyntaxError('unterminated quoted string');
  if (character === '`') throw new TemplateSyntaxError('unterminated raw quoted string');
  if (/[\d+-]/u.test(character)) throw new TemplateSyntaxError(`bad number syntax: "${text.slice(at, at + 4)}"`);
  throw new TemplateSyntaxError(`unexpected "${character}" in command`);
}
