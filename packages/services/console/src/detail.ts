import type { Cell, Link, TextCell, Tone } from "./cell.ts";

/** What the console passes to `detail`. */
export interface DetailQuery {
  /** `within` of the link that the user has followed; empty: none. */
  readonly within: string;
  /** `filters` of that link. Use them to page through a long part of the page. */
  readonly filters: Readonly<Record<string, string>>;
  /** Aborted when the page is no longer needed. */
  readonly signal: AbortSignal;
}

/** A value with a name. */
export interface Fact {
  readonly label: string;
  /** A fact without a value, or with an empty list, is left out. */
  readonly value: Cell | readonly Cell[] | undefined;
  /** Draws a bar that is filled to this fraction, from 0 to 1. */
  readonly progress?: number | undefined;
}

/** A button for an action of the same panel. A string is the action's label, and acts on the page's row. */
export type Offer =
  | string
  | {
      readonly label: string;
      /** What `run` receives. */
      readonly ids: readonly string[];
      /** The text of this button. Default: that of the action. */
      readonly button?: string | undefined;
    };

export interface Table {
  readonly columns: readonly string[];
  /** One cell for each column. */
  readonly rows: readonly (readonly Cell[])[];
}

export interface TreeNode {
  /** Shown in one line. */
  readonly cells: readonly Cell[];
  /** Marks the node that the page is about. */
  readonly isCurrent?: boolean | undefined;
  readonly children?: readonly TreeNode[] | undefined;
}

/** One line of a timeline. Times are in milliseconds since 1970. */
export interface Span {
  /** Unique in its timeline. */
  readonly id: string;
  /** Shown in one line, before the bar. */
  readonly cells: readonly Cell[];
  /** Without it, the line has no bar. */
  readonly from?: number | undefined;
  /** Without it, the span has not ended, and its bar reaches to the present. */
  readonly to?: number | undefined;
  readonly tone?: Tone | undefined;
  /** Shown when the user opens the line. */
  readonly sections?: readonly Section[] | undefined;
  /** Whether the line is open at first. */
  readonly isOpen?: boolean | undefined;
  readonly actions?: readonly Offer[] | undefined;
}

/** A part of a page. Its members are shown in this order. */
export interface Section {
  readonly title?: string | undefined;
  /** Shows only the title, until the user opens the section. */
  readonly isFolded?: boolean | undefined;
  /** A sentence. */
  readonly summary?: string | undefined;
  /** The colour of the summary, and of the edge of `text`. */
  readonly tone?: Tone | undefined;
  readonly facts?: readonly Fact[] | undefined;
  /** Text that keeps its lines, such as a stack or JSON. */
  readonly text?: string | undefined;
  readonly table?: Table | undefined;
  readonly tree?: readonly TreeNode[] | undefined;
  readonly timeline?: readonly Span[] | undefined;
  readonly links?: readonly { readonly text: string; readonly link: Link }[] | undefined;
  readonly actions?: readonly Offer[] | undefined;
}

/** The page of one row. */
export interface Detail {
  readonly title: string;
  /** A badge next to the title. */
  readonly state?: TextCell | undefined;
  /** A sentence under the title. */
  readonly summary?: string | undefined;
  /** A sentence in a warning colour under the title. */
  readonly warning?: string | undefined;
  /** The lists to which the row belongs, above the title. Default: its panel. */
  readonly links?: readonly { readonly text: string; readonly link: Link }[] | undefined;
  /** Default: the panel's actions for rows. */
  readonly actions?: readonly Offer[] | undefined;
  /** Like `revision` of a row. Actions get it for each id of their button. */
  readonly revision?: number | undefined;
  readonly facts?: readonly Fact[] | undefined;
  readonly sections?: readonly Section[] | undefined;
}
