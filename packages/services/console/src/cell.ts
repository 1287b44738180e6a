/** Refers to a page of the console. */
export interface Link {
  /** The title of a panel. */
  readonly panel: string;
  /** Limits the panel to one part, such as one queue. */
  readonly within?: string;
  readonly search?: string;
  /** The values of the panel's filters, by name. */
  readonly filters?: Readonly<Record<string, string>>;
  /** The id of a row. The link then leads to the panel's `detail` for this row. */
  readonly item?: string;
}

export type Tone = "good" | "warn" | "bad" | "lead" | "quiet";

/** Text with a style or a link. */
export interface TextCell {
  readonly text: string | number;
  readonly link?: Link | undefined;
  readonly tone?: Tone | undefined;
  /** `badge` has a border; `code` has a font of fixed width. */
  readonly as?: "badge" | "code" | undefined;
  /** Smaller text after the text. */
  readonly note?: string | undefined;
}

/** One cell. `at` is a time in milliseconds since 1970. Null is shown as "no answer": use it for a value that is unknown. */
export type Cell = string | number | TextCell | { readonly at: number } | { readonly bytes: number } | null;
