export { type CatalogueEntry, ERROR_CATALOGUE, type ErrorCategory, type ErrorCode, isErrorCode } from './catalogue.ts';
export { classify, type ErrorClass, isConnectError } from './classify.ts';
export { describeError } from './describe-error.ts';
export { TandemError, type ErrorContext, type TandemErrorOptions } from './tandem-error.ts';
export { remedyOf } from './remedy.ts';
