import { spawn } from 'node:child_process';
import type { Writable } from 'node:stream';

/**
 * This script removes the processes and directories that a test leaves behind. Exit handlers cannot do that: Jest
 * skips those of a test file, and none runs after SIGKILL. The shell waits for its standard input to close instead.
 */
const SCRIPT = `
trap '' INT TERM HUP
pids= dirs=
without() { out=; for x in $1; do [ "$x" = "$2" ] || out="$out $x"; done; }
while read -r op arg; do
  case $op in
    +pid) pids="$pids $arg" ;;
    -pid) without "$pids" "$arg"; pids=$out ;;
    +dir) dirs="$dirs $arg" ;;
    -dir) without "$dirs" "$arg"; dirs=$out ;;
  esac
done
[ -z "$pids" ] || kill -9 $pids 2>/dev/null
for dir in $dirs; do rm -rf "$dir" || { sleep 0.2; rm -rf "$dir"; }; done
`;

let reaper: Writable | undefined;

function send(line: string): void {
  reaper ??= start();
  reaper.write(`${line}\n`);
}

function start(): Writable {
  const child = spawn('/bin/sh', ['-c', SCRIPT], { detached: true, stdio: ['pipe', 'ignore', 'ignore'] });
  child.on('error', () => undefined);
  child.stdin.on('error', () => undefined);
  child.unref();
  // The pipe must not keep this process alive either; it is a socket, whatever its type says.
  (child.stdin as Writable & { unref?: () => void }).unref?.();
  return child.stdin;
}

/** Kills this process when the test process ends. */
export function reapProcess(pid: number): void {
  send(`+pid ${pid}`);
}

/** Undoes {@link reapProcess}. */
export function spareProcess(pid: number): void {
  send(`-pid ${pid}`);
}

/** Removes this directory when the test process ends. The path must not contain spaces. */
export function reapDirectory(path: string): void {
  send(`+dir ${path}`);
}

/** Undoes {@link reapDirectory}. */
export function spareDirectory(path: string): void {
  send(`-dir ${path}`);
}
