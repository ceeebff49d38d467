/** The largest record in any topic. */
export const MAX_RECORD_BYTES = 1_048_576;

/** The largest body in a record, which leaves room for the key and the headers. */
export const MAX_BODY_BYTES = MAX_RECORD_BYTES - 64 * 1024;
