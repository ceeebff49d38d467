// Prometheus' own PromQL editor. This module is a file of its own in the bundle, and imports nothing of the console.
import { autocompletion, closeCompletion, CompletionContext, type CompletionSource } from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import {
  bracketMatching,
  ensureSyntaxTree,
  HighlightStyle,
  LRLanguage,
  syntaxHighlighting,
} from '@codemirror/language';
import { Compartment, EditorState, type Extension } from '@codemirror/state';
import { EditorView, keymap, placeholder } from '@codemirror/view';
import { parseMixed } from '@lezer/common';
import { tags } from '@lezer/highlight';
import { parser as yaml } from '@lezer/yaml';
// Upgrade this together with `libs/promql`, or the editor suggests functions and operators that Tandem refuses.
import {
  LanguageType,
  newCompleteStrategy,
  type PrometheusClient,
  promQLLanguage,
} from '@prometheus-io/codemirror-promql';

interface EditorOptions {
  readonly text: string;
  readonly label: string;
  readonly example: string;
  /** If it is set, the editor takes the focus with its cursor there. */
  readonly cursor: number | undefined;
  readonly onInput: (text: string) => void;
  readonly submit: () => void;
  readonly namesOf: (query: { metric?: string | undefined; label?: string | undefined }) => Promise<string[]>;
}

/** The package's types name the CommonJS twins of CodeMirror's classes, which the bundle does not have. */
const PROMQL = promQLLanguage(LanguageType.PromQL) as unknown as LRLanguage;

/** A rule file is YAML, with PromQL in the value of each `expr`. */
const RULE_FILE = LRLanguage.define({
  parser: yaml.configure({
    wrap: parseMixed(({ name, node }, input) => {
      const value = name === 'BlockLiteralContent' ? node.parent : name === 'Literal' ? node : null;
      const key = value?.parent?.name === 'Pair' ? value.parent.getChild('Key') : null;
      return key && input.read(key.from, key.to) === 'expr' ? { parser: PROMQL.parser } : null;
    }),
  }),
});

/** A line of YAML begins with a key, whereas a colon in a metric's name has no space after it. */
const YAML_KEY = /^[ \t-]*\w+:(?:\s|$)/mu;

const MAX_PARSE_MS = 10_000;

const COLOURS = HighlightStyle.define([
  { tag: tags.string, color: 'light-dark(#136c35, #5fd389)' },
  { tag: tags.number, color: 'light-dark(#845200, #f0b94f)' },
  { tag: [tags.function(tags.variableName), tags.keyword, tags.operatorKeyword], color: 'var(--accent)' },
  { tag: tags.labelName, color: 'light-dark(#8e24aa, #d9a0f0)' },
  { tag: [tags.comment, tags.propertyName], color: 'var(--muted)' },
]);

const THEME = EditorView.theme({
  '&': { maxHeight: '60vh', fontSize: '0.84rem' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { fontFamily: 'var(--mono)', lineHeight: '1.5' },
  '& .cm-content': { minHeight: '9rem', padding: '0.25rem 0.3rem', caretColor: 'var(--text)' },
  '.cm-placeholder': { color: 'var(--muted)' },
  '& .cm-tooltip': { border: '1px solid var(--line-strong)', background: 'var(--raised)' },
  '& .cm-tooltip-autocomplete ul li[aria-selected]': { background: 'var(--accent)', color: 'var(--on-accent)' },
});

/** Puts an editor into an element, and returns the function that closes it. */
export function openEditor(host: HTMLElement, options: EditorOptions): () => void {
  const { text, label, example, cursor, onInput, submit } = options;
  const language = new Compartment();
  const languageOf = (content: string): Extension => (YAML_KEY.test(content) ? RULE_FILE : PROMQL).extension;
  const complete = completionOf(options);
  const check = (editor: EditorView): boolean => {
    closeCompletion(editor);
    submit();
    return true;
  };
  // In a shadow root the styles are adopted sheets. In the document they would be inline, which its policy forbids.
  const root = host.attachShadow({ mode: 'open' });
  const view = new EditorView({
    root,
    parent: root,
    doc: text,
    selection: { anchor: Math.min(cursor ?? 0, text.length) },
    extensions: [
      language.of(languageOf(text)),
      EditorState.transactionExtender.of(({ newDoc, startState }) => {
        const wanted = languageOf(newDoc.toString());
        return language.get(startState) === wanted ? null : { effects: language.reconfigure(wanted) };
      }),
      keymap.of([{ key: 'Mod-Enter', run: check }, ...defaultKeymap, ...historyKeymap]),
      [autocompletion({ icons: false, override: [complete] }), bracketMatching(), history(), placeholder(example)],
      [syntaxHighlighting(COLOURS), THEME, EditorView.lineWrapping],
      EditorView.contentAttributes.of({ 'aria-label': label }),
      EditorView.updateListener.of(({ docChanged, state }) => docChanged && onInput(state.doc.toString())),
    ],
  });
  if (cursor !== undefined) view.focus();
  return () => view.destroy();
}

/**
 * CodeMirror parses for 20 ms after a change, and leaves the rest for later. With such a partial tree there would be no
 * completion, or one that replaces the wrong text. So the parse is finished first.
 */
function completionOf(options: EditorOptions): CompletionSource {
  const strategy = newCompleteStrategy({ remote: clientOf(options) });
  const promQL = strategy.promQL.bind(strategy) as unknown as CompletionSource;
  return ({ state, pos, explicit }) => {
    if (ensureSyntaxTree(state, state.doc.length, MAX_PARSE_MS) === null) return null;
    const parsed = state.update().state;
    return PROMQL.isActiveAt(parsed, pos) ? promQL(new CompletionContext(parsed, pos, explicit)) : null;
  };
}

function clientOf({ namesOf }: EditorOptions): PrometheusClient {
  return {
    metricNames: () => namesOf({ label: '__name__' }),
    labelNames: (metric) => namesOf({ metric }),
    labelValues: (label, metric) => namesOf({ metric, label }),
    metricMetadata: () => Promise.resolve({}),
    series: () => Promise.resolve([]),
    flags: () => Promise.resolve({}),
  };
}
