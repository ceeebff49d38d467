// Shows the page named by the URL fragment. The server renders its HTML under pages/.
'use strict';

const main = document.querySelector('main');
/** A route has one or two segments and an optional query. */
const ROUTE = /^\/[\w-]+(?:\/[\w-]+)?(?:\?.*)?$/;
let shown = 0;

async function show() {
  const route = location.hash.slice(1) || '/alerts';
  if (!route.startsWith('/')) return;
  const turn = ++shown;
  main.setAttribute('aria-busy', 'true');
  const text = ROUTE.test(route) ? await load(`pages${route}`) : '<h1 tabindex="-1">There is no such page</h1>';
  // The user has navigated elsewhere in the meantime.
  if (turn !== shown) return;
  main.innerHTML = text;
  main.setAttribute('aria-busy', 'false');
  markRoute(route);
}

async function load(url) {
  try {
    const response = await fetch(url, { cache: 'no-store' });
    const type = response.headers.get('content-type') ?? '';
    if (type.startsWith('text/html')) return await response.text();
    return `<h1 tabindex="-1">Cannot show this page</h1><p role="alert">Status ${response.status}</p>`;
  } catch {
    return '<h1 tabindex="-1">No response</h1><p role="alert">The server cannot be reached.</p>';
  }
}

function markRoute(route) {
  const heading = main.querySelector('h1');
  heading?.focus();
  document.title = `${heading?.textContent ?? 'Alerts'} · Tandem`;
  for (const link of document.querySelectorAll('nav a')) {
    if (route.startsWith(link.getAttribute('href').slice(1))) link.setAttribute('aria-current', 'page');
    else link.removeAttribute('aria-current');
  }
}

function submit(event) {
  const form = event.target;
  event.preventDefault();
  const fields = new FormData(form);
  if (form.dataset.silence !== undefined) void createSilence(form, fields);
  else location.hash = `#${form.dataset.hash}?${new URLSearchParams(fields)}`;
}

async function createSilence(form, fields) {
  const now = Date.now();
  const silence = {
    matchers: JSON.parse(form.dataset.silence),
    startsAt: new Date(now).toISOString(),
    endsAt: new Date(now + Number(fields.get('hours')) * 3_600_000).toISOString(),
    createdBy: fields.get('createdBy'),
    comment: fields.get('comment'),
  };
  const response = await send('api/v2/silences', 'POST', silence);
  if (response.ok) location.hash = `#/silences/${response.value.silenceID}`;
  else form.querySelector('[role=alert]').textContent = response.problem;
}

async function click(event) {
  const id = event.target.dataset?.expire;
  if (id === undefined) return;
  event.target.disabled = true;
  const response = await send(`api/v2/silence/${encodeURIComponent(id)}`, 'DELETE');
  if (response.ok) return void show();
  event.target.disabled = false;
  event.target.insertAdjacentText('afterend', ` ${response.problem}`);
}

async function send(url, method, body) {
  const init =
    body === undefined ? {} : { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
  try {
    const response = await fetch(url, { method, ...init });
    const text = await response.text();
    const value = text === '' ? {} : JSON.parse(text);
    if (response.ok) return { ok: true, value };
    return { ok: false, problem: typeof value === 'string' ? value : (value.message ?? `Status ${response.status}`) };
  } catch {
    return { ok: false, problem: 'The server cannot be reached.' };
  }
}

main.addEventListener('submit', submit);
main.addEventListener('click', (event) => void click(event));
window.addEventListener('hashchange', () => void show());
void show();
