import type { JSX } from 'preact';

import { useAddress } from '../../live/address.ts';
import { Page, Tabs } from '../../ui/page.tsx';
import { Federation } from './federation.tsx';
import { RuleList } from './rule-list.tsx';
import { RuleTrial } from './rule-trial.tsx';
import { Why } from './why.tsx';

const SECTIONS = [
  { name: 'Running', link: '#/rules', Content: RuleList },
  { name: 'Try a rule', link: '#/rules/try', Content: RuleTrial },
  { name: 'Why?', link: '#/rules/why', Content: Why },
  { name: 'Federation', link: '#/rules/federate', Content: Federation },
] as const;

export function RulesPage(): JSX.Element {
  const { path } = useAddress();
  const current = SECTIONS.find(({ link }) => link === `#/${path.join('/')}`) ?? SECTIONS[0];
  return (
    <Page title="Rules">
      <Tabs label="Sections" tabs={SECTIONS.map((section) => ({ ...section, isCurrent: section === current }))} />
      <current.Content />
    </Page>
  );
}
