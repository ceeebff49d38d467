// A preload that gives some names several addresses, which are near, far, silent or without a route. A handshake that
// succeeds is made with 127.0.0.1, so nothing leaves the loopback.
import dns from 'node:dns';
import { isIP } from 'node:net';
import { constants } from 'node:os';

const NEAR = '127.0.0.1';
const NO_ROUTE = '::1';
const SILENT = ['127.0.9.1', '::ffff:127.0.9.2', '127.0.9.3'];
const REFUSING = '127.0.8.1';
const HANDSHAKE_MS = { [NEAR]: 0, '127.0.7.1': 400, '127.0.7.2': 700, '127.0.7.3': 700 };
const [, FAR, FARTHER, ALSO_FARTHER] = Object.keys(HANDSHAKE_MS);

const HOSTS = {
  localhost: [FAR, NO_ROUTE],
  'near.test': [NEAR, FAR],
  'far.test': [FARTHER, NO_ROUTE],
  'far-twice.test': [FARTHER, ALSO_FARTHER, NO_ROUTE],
  'far-then-silent.test': [FARTHER, ...SILENT],
  'silent-then-near.test': [SILENT[1], NEAR],
  'silent-then-far.test': [NO_ROUTE, SILENT[0], REFUSING, FARTHER, SILENT[2]],
  'down.test': [REFUSING, NO_ROUTE],
};

dns.lookup = (name, ...rest) => {
  const done = rest.at(-1);
  const found = (isIP(name) ? [name] : HOSTS[name])?.map((address) => ({ address, family: isIP(address) }));
  if (found === undefined) setImmediate(done, Object.assign(new Error(`no host ${name}`), { code: 'ENOTFOUND' }));
  else if (rest[0]?.all) setImmediate(done, null, found);
  else setImmediate(done, null, found[0].address, found[0].family);
};

const tcp = process.binding('tcp_wrap').TCP.prototype;
const { connect } = tcp;
const later = (request, ms, work) => setTimeout(() => request.oncomplete && work(), ms);

function connectSlowly(request, address, port) {
  const fail = (code) => request.oncomplete(-constants.errno[code], this, request);
  if (address === NO_ROUTE) return -constants.errno.ENETUNREACH;
  if (address === REFUSING) later(request, 0, () => fail('ECONNREFUSED'));
  if (address in HANDSHAKE_MS) {
    later(request, HANDSHAKE_MS[address], () => {
      // This fails if the handle has been closed since.
      if (connect.call(this, request, NEAR, port) !== 0) fail('ECANCELED');
    });
  }
  return 0;
}

Object.assign(tcp, { connect: connectSlowly, connect6: connectSlowly });
