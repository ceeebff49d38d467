import type { ComponentChildren, JSX } from 'preact';

interface FactListProps {
  readonly facts: readonly (readonly [name: string, value: ComponentChildren])[];
}

export function FactList({ facts }: FactListProps): JSX.Element {
  return (
    <dl class="fact-list">
      {facts.map(([name, value]) => (
        <div key={name}>
          <dt class="muted">{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}
