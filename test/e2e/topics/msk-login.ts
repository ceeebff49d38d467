// Checks a token for Amazon MSK as AWS's published signers build it. It shares no code with AWS's SDK.
import { createHash, createHmac } from 'node:crypto';

export const MADE_UP = {
  AWS_ACCESS_KEY_ID: 'AKIDMADEUP',
  AWS_SECRET_ACCESS_KEY: 'made-up-secret',
  AWS_SESSION_TOKEN: 'made/up+session=',
  AWS_REGION: 'eu-west-1',
};

const HOST = `kafka.${MADE_UP.AWS_REGION}.amazonaws.com`;
const LIFETIME_SECONDS = 900;

export function isValidToken(token: string, nowMs: number): boolean {
  const text = Buffer.from(token, 'base64url').toString();
  if (!/^[\w-]+$/u.test(token) || !text.startsWith(`https://${HOST}/?`)) return false;
  const given = new URL(text).searchParams;
  const date = given.get('X-Amz-Date') ?? '';
  const ageMs = nowMs - Date.parse(date.replace(/^(....)(..)(..T..)(..)/u, '$1-$2-$3:$4:'));
  const scope = [date.slice(0, 8), MADE_UP.AWS_REGION, 'kafka-cluster', 'aws4_request'];
  const query = new URLSearchParams({
    Action: 'kafka-cluster:Connect',
    'X-Amz-Algorithm': 'AWS4-HMAC-SHA256',
    'X-Amz-Credential': [MADE_UP.AWS_ACCESS_KEY_ID, ...scope].join('/'),
    'X-Amz-Date': date,
    'X-Amz-Expires': String(LIFETIME_SECONDS),
    'X-Amz-Security-Token': MADE_UP.AWS_SESSION_TOKEN,
    'X-Amz-SignedHeaders': 'host',
  });
  const request = ['GET', '/', query.toString(), `host:${HOST}`, '', 'host', sha256('')].join('\n');
  const signed = ['AWS4-HMAC-SHA256', date, scope.join('/'), sha256(request)].join('\n');
  let key: Buffer = Buffer.from(`AWS4${MADE_UP.AWS_SECRET_ACCESS_KEY}`);
  for (const part of [...scope, signed]) key = createHmac('sha256', key).update(part).digest();
  query.set('X-Amz-Signature', key.toString('hex'));
  const isSame = [...query].every(([name, value]) => given.get(name) === value);
  return isSame && given.has('User-Agent') && ageMs >= 0 && ageMs < LIFETIME_SECONDS * 1000;
}

function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}
