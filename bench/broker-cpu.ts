import { readdir, readFile } from 'node:fs/promises';

/** Leaves out Java's compilers, which keep a new broker busy for many minutes and then fall silent. */
export async function brokerSecondsOf(pid: number): Promise<number> {
  const secondsOf = async (thread: string): Promise<number> => {
    const read = (name: string) => readFile(`/proc/${pid}/task/${thread}/${name}`, 'utf8').catch(() => '0');
    return /^C\d Compiler/.test(await read('comm')) ? 0 : Number.parseInt(await read('schedstat')) / 1e9;
  };
  const threads = await Promise.all((await readdir(`/proc/${pid}/task`)).map(secondsOf));
  return threads.reduce((sum, seconds) => sum + seconds, 0);
}
