import { type Call, type Expression } from '@tandem/prometheus/promql';

import { except } from '../labels/grouping.ts';
import { joinedValue, type LabelValue, relabel, replacedValue } from '../vector/label-functions.ts';
import { compileVector, type VectorProgram } from './compile-vector.ts';
import { refuse, type Scope } from './scope.ts';

/** Compiles `label_replace(v, "label", "$1", "source", "(.*)")`. */
export function compileLabelReplace(call: Call, scope: Scope): VectorProgram {
  const [label = '', template = '', source = '', pattern = ''] = textsOf(call);
  const value = replacedValue({ template, source, pattern });
  if (!value.ok) return refuse(`invalid regular expression in label_replace(): ${value.error}`, call);
  return compileRelabeled(call, scope, { label, value: value.value });
}

/** Compiles `label_join(v, "label", "-", "source", …)`. */
export function compileLabelJoin(call: Call, scope: Scope): VectorProgram {
  const [label = '', separator = '', ...sources] = textsOf(call);
  return compileRelabeled(call, scope, { label, value: joinedValue(separator, sources) });
}

function compileRelabeled(
  call: Call,
  scope: Scope,
  { label, value }: { readonly label: string; readonly value: LabelValue },
): VectorProgram {
  const [body] = call.args;
  if (body === undefined || label === '') return refuse(`invalid label name in ${call.name}()`, call);
  // The rewritten label cannot be used to partition the input.
  const elements = compileVector(body, { ...scope, placement: except(scope.placement, [label]) });
  return (inputs) => relabel(elements(inputs), label, value);
}

function textsOf({ args }: Call): readonly string[] {
  return args.slice(1).map((argument: Expression) => (argument.kind === 'string' ? argument.value : ''));
}
