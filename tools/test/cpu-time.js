import { existsSync, readFileSync } from 'node:fs';

const STAT = '/proc/self/stat';
const TICK_MS = 10;

/** Returns the CPU time of this process. On Linux it adds that of the child processes that have ended. */
export function cpuTimeMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000 + (existsSync(STAT) ? childTicks() * TICK_MS : 0);
}

/** These are `cutime` and `cstime`, the fields 16 and 17. The second field is the command, which may have spaces. */
function childTicks() {
  const stat = readFileSync(STAT, 'utf8');
  const fromThirdField = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return Number(fromThirdField[13]) + Number(fromThirdField[14]);
}
