import type { ProcessContext } from '../process/context.ts';

export type ConsoleContext = ProcessContext;
