import { BadPattern, globFiles } from '@tandem/admin/glob';
import { readOnce, type SeenFiles } from '@tandem/admin/last-good';
import { type TemplateFile, Templates } from '@tandem/alertmanager/templates';
import { readTextFile } from '@tandem/runtime/config/text-file';
import { describeError } from '@tandem/runtime/errors';

interface LoadedTemplates {
  /** The defaults and the files that are valid. */
  readonly templates: Templates;
  readonly problems: readonly string[];
}

/** Reads template files in order. A pattern without matches is not an error, because the files may be added later. */
export function loadTemplates(
  patterns: readonly string[],
  authoredLabels?: readonly string[],
  seen?: SeenFiles,
): LoadedTemplates {
  const now = (): number => Date.now();
  const problems: string[] = [];
  const read = (pattern: string): readonly TemplateFile[] => {
    try {
      return readOnce(seen?.files, pattern, globFiles).map((name) => ({
        name,
        text: readOnce(seen?.texts, name, readTextFile),
      }));
    } catch (error) {
      problems.push(`${pattern}: ${error instanceof BadPattern ? error.message : describeError(error)}`);
      return [];
    }
  };
  // Each file is first parsed alone, so that all invalid ones are reported.
  const isValid = (file: TemplateFile): boolean => {
    try {
      new Templates([file], { now });
      return true;
    } catch (error) {
      problems.push(describeError(error));
      return false;
    }
  };
  return { templates: new Templates(patterns.flatMap(read).filter(isValid), { now, authoredLabels }), problems };
}
