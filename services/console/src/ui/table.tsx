import { formatCount } from '@tandem/api/format';
import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';

import { linkWith } from '../live/address.ts';

export interface Column<Row> {
  readonly name: string;
  readonly cell: (row: Row) => ComponentChildren;
  readonly isNumeric?: boolean;
}

interface TableProps<Row> {
  /** Names the table for screen readers. */
  readonly label: string;
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[];
  /** Keeps the focus and any dialog with their row when rows move. By default a row is known by its position. */
  readonly keyOf?: (row: Row) => string;
}

/** Rendering more rows at once would make clicks slow. */
const PAGE_ROWS = 50;

/** On a phone, each row becomes a block of its named cells. */
export function Table<Row>({ label, columns, rows, keyOf }: TableProps<Row>): JSX.Element {
  const [shown, setShown] = useState(PAGE_ROWS);
  const classOf = ({ isNumeric }: Column<Row>): string | undefined => (isNumeric === true ? 'numeric' : undefined);
  return (
    <>
      <table aria-label={label}>
        <thead>
          <tr>
            {columns.map((column) => (
              <th key={column.name} scope="col" class={classOf(column)}>
                {column.name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, shown).map((row, index) => (
            <tr key={keyOf?.(row) ?? index}>
              {columns.map((column) => (
                <td key={column.name} data-name={column.name} class={classOf(column)}>
                  <div>{column.cell(row)}</div>
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > shown && (
        <button type="button" class="more" onClick={() => setShown(shown + PAGE_ROWS)}>
          Show more ({formatCount(rows.length - shown)} left)
        </button>
      )}
    </>
  );
}

interface PagerProps {
  /** The page that is shown, from 1. It is the parameter `page` of the address. */
  readonly page: number;
  readonly perPage: number;
  readonly rows: number;
}

/** Turns the pages of a list that the server cuts. */
export function Pager({ page, perPage, rows }: PagerProps): JSX.Element | null {
  if (rows <= perPage) return null;
  const current = Math.min(page, Math.ceil(rows / perPage));
  const last = Math.min(rows, current * perPage);
  const link = (name: string, to: number): JSX.Element => (
    <a key={name} class="button" href={linkWith({ page: String(to) })}>
      {name}
    </a>
  );
  return (
    <nav class="row end" aria-label="Pages of the list">
      <span class="muted">
        {formatCount((current - 1) * perPage + 1)}–{formatCount(last)} of {formatCount(rows)}
      </span>
      {current > 1 && link('Previous', current - 1)}
      {last < rows && link('Next', current + 1)}
    </nav>
  );
}
