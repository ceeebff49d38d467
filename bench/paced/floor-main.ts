// The least that a Node process can do in Tandem's place: it appends each body, syncs, responds, and posts every second
// one on. It looks into none. floorRelay() runs this file.
import { fdatasync, openSync, writevSync } from 'node:fs';
import { Agent, createServer, request as post } from 'node:http';

const [PORT, FILE = '', STORE = ''] = process.argv.slice(2);

const file = openSync(FILE, 'a');
const agent = new Agent({ keepAlive: true });
let unsynced: (() => void)[] = [];
let isSyncing = false;
let requests = 0;

/** Requests that arrive during a sync share the next one. */
function sync(): void {
  if (isSyncing || unsynced.length === 0) return;
  const waiting = unsynced;
  unsynced = [];
  isSyncing = true;
  fdatasync(file, (error) => {
    if (error !== null) throw error;
    isSyncing = false;
    for (const respond of waiting) respond();
    sync();
  });
}

createServer({ keepAliveTimeout: 0 }, (request, response) => {
  const chunks: Buffer[] = [];
  request.on('data', (chunk: Buffer) => chunks.push(chunk));
  request.on('end', () => {
    if (request.method !== 'POST') return void response.end();
    writevSync(file, chunks);
    unsynced.push(() => {
      response.writeHead(204).end();
      if (requests++ % 2 === 0)
        post(STORE, { method: 'POST', agent }, (answer) => answer.resume()).end(Buffer.concat(chunks));
    });
    sync();
  });
}).listen(Number(PORT), '127.0.0.1');
