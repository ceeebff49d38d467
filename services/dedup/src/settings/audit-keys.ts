import { z } from 'zod';

/** The audit runs beside dedup, and takes no part in its decisions. */
export const auditKeys = {
  audit: z
    .boolean()
    .default(true)
    .describe(
      'Whether the output is compared with the input all the time: all of it up to 5,000 series, and beyond that a sample and the time around every election.',
    ),
  audit_budget: z
    .number()
    .min(0)
    .max(10)
    .default(0.03)
    .describe(
      'The CPU time that the audit may use, as a share of what the rest of the process uses. Up to 5,000 series are audited whole with any share above 0. With 0, only elections are audited.',
    ),
};
