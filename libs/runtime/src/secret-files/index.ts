export { FollowedFiles, type SecretFiles } from './followed-files.ts';
export { secretFilesIn, USERS_KEYS } from './named-files.ts';
export { checkCertificates, checkKey } from './pem.ts';
export { reportSecretFiles, SECRET_METRICS } from './report.ts';
export {
  type Certificates,
  type CertificateSource,
  certificateSource,
  type SecretSource,
  secretSource,
} from './sources.ts';
export { type Trouble, troublesOf } from './troubles.ts';
export { tlsOptionsOf } from './tls-options.ts';
