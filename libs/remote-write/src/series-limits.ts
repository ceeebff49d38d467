/** What a series may have. */
export interface SeriesLimits {
  readonly maxLabels: number;
  /** Of a label's name, bytes in UTF-8. */
  readonly maxNameBytes: number;
  /** Of a label's value, bytes in UTF-8. */
  readonly maxValueBytes: number;
}
