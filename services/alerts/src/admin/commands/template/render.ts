import { CommandExit } from '@tandem/admin/command-exit';
import { globFiles } from '@tandem/admin/glob';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { type TemplateData, templateData, TemplateError, type Templates } from '@tandem/alertmanager/templates';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import { checkAlertsFile } from '../../../setup/alerts-file.ts';
import { loadTemplates } from '../../../setup/template-files.ts';
import { SAMPLE_ALERT_NAME, SAMPLE_EXTERNAL_URL, sampleAlerts } from '../../check/sample-alerts.ts';
import type { RENDER } from '../parameters.ts';
import { readDataFile } from './data-file.ts';

type RenderArguments = Arguments<typeof RENDER>;

export function renderTemplate(args: RenderArguments): number {
  const { name, text, dataFile, type } = args;
  if ((name === undefined) === (text === undefined)) {
    throw CommandExit.usage('tandem: expected either a template name or --template.text');
  }
  const templates = openTemplates(args);
  const data = dataFile === undefined ? sampleData() : readDataFile(dataFile);
  try {
    print(templates[type](text ?? `{{ template ${JSON.stringify(name)} . }}`, data));
  } catch (error) {
    if (!(error instanceof TemplateError)) throw error;
    // The user did not write the call of a named template, so a position in it would mislead.
    throw failed([name !== undefined && error.file === '<inline>' ? error.reason : error.message]);
  }
  return EXIT_CODES.clean;
}

/** A pipe gets the exact text. A terminal also gets a final newline, to keep the prompt on its own line. */
function print(text: string): void {
  process.stdout.write(process.stdout.isTTY && !text.endsWith('\n') ? `${text}\n` : text);
}

function openTemplates({ configFile: file, globs }: RenderArguments): Templates {
  const patterns = [...(file === undefined ? [] : configuredPatterns(file)), ...globs];
  const { templates, problems } = loadTemplates(patterns);
  if (problems.length > 0) throw failed(problems);
  for (const pattern of patterns) {
    if (globFiles(pattern).length === 0) console.error(`warning: no file matches ${pattern}`);
  }
  return templates;
}

function configuredPatterns(file: string): readonly string[] {
  const { config, problems } = checkAlertsFile(file, 'default');
  if (config === undefined) throw failed(problems);
  return config.templates;
}

/** One alert fires and one is resolved, so that both parts of a template show. */
function sampleData(): TemplateData {
  const groupLabels = new Map([['alertname', SAMPLE_ALERT_NAME]]);
  const alerts = sampleAlerts(groupLabels, Date.now()).map((alert, index) => ({ ...alert, resolved: index > 0 }));
  return templateData(
    { target: { receiver: 'team' }, groupLabels, routeLabels: new Map(), reason: 'some alerts resolved', alerts },
    SAMPLE_EXTERNAL_URL,
  );
}

function failed(problems: readonly string[]): CommandExit {
  return CommandExit.failed(problems.map((problem) => `tandem: ${problem}`).join('\n'));
}
