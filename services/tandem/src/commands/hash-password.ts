import { createInterface } from 'node:readline';

import { hashPassword } from '@tandem/access/hash-password';
import { CommandExit } from '@tandem/admin/command-exit';

/** Runs `tandem hash-password`. Prometheus drops the white space around a `password_file`'s text, and so does this. */
export async function printHash(): Promise<number> {
  // A terminal shows nothing of what is typed, so a slip would go unnoticed.
  const [password = '', ...again] = await readLines(process.stdin.isTTY ? ['Password: ', 'Again: '] : ['']);
  if (password === '') throw CommandExit.usage('cannot hash the password: it is empty');
  if (again.some((other) => other !== password)) throw CommandExit.usage('cannot hash the password: the two differ');
  console.log(await hashPassword(password));
  return 0;
}

/** Reads one trimmed line after each prompt. It is empty if the input has ended. */
async function readLines(prompts: readonly string[]): Promise<readonly string[]> {
  const { stdin, stderr } = process;
  const reader = createInterface({ input: stdin, terminal: stdin.isTTY });
  const lines = reader[Symbol.asyncIterator]();
  const answers: string[] = [];
  for (const prompt of prompts) {
    stderr.write(prompt);
    const line = await lines.next();
    answers.push(line.done === true ? '' : line.value.trim());
    if (stdin.isTTY) stderr.write('\n');
  }
  reader.close();
  return answers;
}
