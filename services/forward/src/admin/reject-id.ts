import { CommandExit } from '@tandem/admin/command-exit';

/** @throws {CommandExit} 2 if the text is not an ID */
export function parseId(text: string): string {
  if (/^\d+-\d+$/u.test(text)) return text;
  throw CommandExit.usage(`ID: expected one from "tandem rejects list", such as 3-17, got "${text}"`);
}
