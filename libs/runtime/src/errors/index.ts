export { ERROR_CATALOGUE, type ErrorCode, isErrorCode } from './catalogue.ts';
export { classify, type ErrorClass, isConnectError } from './classify.ts';
export { describeError, describeErrorInLines, type ProblemList } from './describe-error.ts';
export { TandemError } from './tandem-error.ts';
export { remedyOf } from './remedy.ts';
