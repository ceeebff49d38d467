import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readJson, ROOT } from '../run.mjs';

const BUNDLE = join(ROOT, 'services/tandem/dist/bundle');

/** Collects the licences of the libraries in the bundle, which must accompany each copy of it. */
export function writeNotices() {
  const folders = readdirSync(BUNDLE)
    .filter((name) => name.endsWith('.map'))
    .flatMap((name) => readJson(join(BUNDLE, name)).sources)
    .flatMap((source) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(source) ?? []);
  const notices = [...new Set(folders)].sort().map((folder) => noticeOf(join(BUNDLE, folder)));
  const otlpLicence = readFileSync(join(ROOT, 'proto/opentelemetry/LICENSE'), 'utf8').trim();
  notices.push(`opentelemetry-proto 1.9.0\n\nCopyright The OpenTelemetry Authors\n\n${otlpLicence}`);
  const text = ['Tandem contains code from the following packages.', ...notices].join(`\n\n${'='.repeat(80)}\n`);
  writeFileSync(join(ROOT, 'THIRD-PARTY-NOTICES.txt'), `${text}\n`);
}

function noticeOf(folder) {
  const { name, version, license, author } = readJson(join(folder, 'package.json'));
  const texts = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile() && /^(?:licen[cs]e|copying|notice)/i.test(entry.name))
    .map((entry) => readFileSync(join(folder, entry.name), 'utf8').trim());
  if (texts.length === 0) {
    if (license === undefined) throw new Error(`cannot distribute ${name}: it has no licence`);
    texts.push(`Published under ${license} by ${author?.name ?? author ?? 'its authors'}, without a licence file.`);
  }
  return [`${name} ${version}`, ...texts].join('\n\n');
}
