import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'rolldown';
import { ROOT } from '../run.mjs';

const SOURCE = join(ROOT, 'services/console/src');

/** Builds the files that the browser loads, and returns their contents by name. `dir` is where they will lie. */
export async function bundleConsole(dir) {
  const { output } = await build({
    write: false,
    cwd: ROOT,
    input: join(SOURCE, 'main.tsx'),
    resolve: { conditionNames: ['@tandem/source', 'browser', 'import', 'default'] },
    platform: 'browser',
    tsconfig: false,
    transform: { jsx: { runtime: 'automatic', importSource: 'preact' } },
    // The map is not served. It tells which libraries need a notice.
    output: {
      dir,
      entryFileNames: 'app.js',
      chunkFileNames: '[name].js',
      minify: true,
      sourcemap: 'hidden',
      sourcemapExcludeSources: true,
    },
  });
  const read = (path) => readFileSync(join(SOURCE, path), 'utf8');
  // The pages' styles come last, so that they can override the shared ones.
  const styles = ['ui', 'pages'].flatMap((folder) =>
    readdirSync(join(SOURCE, folder), { recursive: true })
      .filter((name) => name.endsWith('.css'))
      .sort()
      .map((name) => read(join(folder, name))),
  );
  return [
    ...output.map(({ fileName, code, source }) => [`console-${fileName}`, code ?? source]),
    ['console-app.css', styles.join('\n')],
    ...readdirSync(join(SOURCE, 'static')).map((name) => [`console-${name}`, read(join('static', name))]),
  ];
}
