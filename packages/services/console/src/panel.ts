import type { Cell, Link, Tone } from "./cell.ts";
import type { Detail, DetailQuery } from "./detail.ts";

export type * from "./cell.ts";

/** A part of a list, as requested by the page. */
export interface PageQuery {
  /** What the user searches for; empty: everything. */
  readonly search: string;
  /** Where the page begins: `next` of the page before it; empty: at the start. */
  readonly after: string;
  readonly limit: number;
  /** Aborted when the page is no longer needed. */
  readonly signal: AbortSignal;
}

/** What the console passes to `rows`. */
export interface RowsQuery extends PageQuery {
  /** `within` of the link that the user has followed; empty: everything. */
  readonly within: string;
  /** The filters that have a value, by name. A time is given in ISO 8601. */
  readonly filters?: Readonly<Record<string, string>>;
  /**
   * Makes the page from items in memory, in any order. Takes the items whose key contains `search`, in the order of their keys.
   * Keys must be unique. Only the items of this page are passed to `rowOf`.
   */
  readonly pageOf: <Item>(
    items: Iterable<Item>,
    keyOf: (item: Item) => string,
    rowOf: (item: Item) => Row,
  ) => Page;
}

export interface Row {
  /** Identifies the row for actions. */
  readonly id: string;
  /** One cell for each column. */
  readonly cells: readonly Cell[];
  /** Long text that is shown when the user opens the row's last cell, such as the body of a message. */
  readonly details?: string | undefined;
  /** Marks a row that needs attention. */
  readonly isProblem?: boolean;
  /** The labels of the actions that this row offers. Default: all. */
  readonly actions?: readonly string[];
  /** The state of the row as the user sees it. Actions get it back, and can refuse if the row has changed. */
  readonly revision?: number;
}

export interface Page {
  readonly rows: readonly Row[];
  /** `after` of the next page; undefined on the last page. */
  readonly next?: string | undefined;
  /**
   * Whether a search has stopped early, to answer in time. The page says so, and offers to continue at `next`.
   * Without `next`, the page is loaded again at once, for a panel that remembers where it has stopped.
   */
  readonly isPartial?: boolean | undefined;
  /** A sentence above the list. */
  readonly summary?: string | undefined;
  /** A sentence in a warning colour above the list, for instance that the rows may be out of date. */
  readonly warning?: string | undefined;
  /** Links next to the heading. */
  readonly links?: readonly { readonly text: string; readonly link: Link }[];
  /** The sentence for a list without rows. */
  readonly empty?: string | undefined;
}

export type Choice = string | { readonly value: string; readonly text: string };

/** A field next to the search field. */
export interface Filter {
  /** The name of its value in `filters`. A filter named `within` sets `within` instead. */
  readonly name: string;
  readonly label: string;
  /** Default: `text`. */
  readonly type?: "text" | "time";
  /** Lets the user choose instead of type. */
  readonly choices?: readonly Choice[] | ((signal: AbortSignal) => Promise<readonly Choice[]>);
  /** The text of the choice that sets no value. Default: `any`. */
  readonly any?: string;
}

export interface ActionContext {
  /** What the user has entered in the action's `field`. A time is given in ISO 8601. */
  readonly value: string;
  /** `within` of the page on which the user has acted. */
  readonly within: string;
  /** The `revision` of each row as the user saw it, by id. */
  readonly revisions: ReadonlyMap<string, number>;
  /** The name that `authorize` has returned; empty without one. */
  readonly user: string;
}

/** A value that an action needs. */
export interface Field {
  readonly label: string;
  /** `lines` may be empty, the others must be filled in. Default: `text`. */
  readonly type?: "text" | "lines" | "time";
  /** Returns the value that the field has at first, and values to choose from. */
  readonly prepare?: (
    ids: readonly string[],
    signal: AbortSignal,
    context: ActionContext,
  ) => Promise<{ readonly value?: string; readonly choices?: readonly string[] }>;
}

/** Something that a user can do. */
export interface Action {
  /** The name of the action, unique in its panel: `Retry`. */
  readonly label: string;
  /** A shorter text for the button. Default: `label`. */
  readonly button?: string;
  /**
   * Where the action is offered. `rows`: on each row, and for selected rows. `row`: on each row only. `list`: above the list,
   * without ids. `problem`: only where a problem or a `Detail` offers it. Default: `rows`.
   */
  readonly on?: "rows" | "row" | "list" | "problem";
  /** Asks the user before it begins. Use it for everything that cannot be undone. */
  readonly asksFirst?: boolean;
  /** Says what will happen, when the user is asked. */
  readonly explanation?: string;
  readonly field?: Field;
  /** Acts on the rows with these ids. Resolves with a sentence for the user. The user also sees the message of an error. */
  readonly run: (ids: readonly string[], signal: AbortSignal, context: ActionContext) => Promise<string>;
}

/** Something that needs attention. */
export interface Problem {
  readonly text: string;
  /** Default: the panel that reports the problem. */
  readonly link?: Link;
  /** An action of the same panel that solves the problem. */
  readonly action?: { readonly label: string; readonly ids: readonly string[] };
  /** Whether the problem can wait. */
  readonly isMinor?: boolean;
}

/** A number on the first page. */
export interface Figure {
  readonly label: string;
  /** Null is shown as "no answer". */
  readonly value: number | null;
  readonly tone?: Tone | undefined;
  /** Default: the panel that reports the figure. */
  readonly link?: Link;
  /** Whether the number counts events, and only grows. The page then draws the events per second. */
  readonly isTotal?: boolean;
}

/** A node in the picture on the first page. */
export interface PictureNode {
  readonly id: string;
  readonly role: "leader" | "voter" | "spare";
  readonly isAway?: boolean;
}

/** A list with actions. The console shows it, so a panel needs no HTML. */
export interface Panel {
  /** The title, which is also used in addresses. */
  readonly title: string;
  /** Panels with the same section are tabs under one entry of the menu. Default: `title`. */
  readonly section?: string;
  /** The text of the panel's tab. Default: `title`. */
  readonly tab?: string;
  /** Whether the panel's tab keeps `within` of the tab that is open. */
  readonly sharesWithin?: boolean;
  /** Leaves the panel out of the tabs: the user reaches it through links. */
  readonly isHidden?: boolean;
  readonly columns: readonly string[];
  readonly rows: (query: RowsQuery) => Promise<Page>;
  /** The label of the search field. Without it, the panel cannot be searched. */
  readonly search?: string;
  readonly filters?: readonly Filter[];
  /** Returns the page of one row; undefined if there is no such row. The first cell of each row then links to its page. */
  readonly detail?: (id: string, query: DetailQuery) => Promise<Detail | undefined>;
  readonly actions?: readonly Action[];
  /** Names a row in questions and in the list of what was done. Default: the id. */
  readonly nameOf?: (id: string) => string;
  /** Returns the number on the panel's tab. */
  readonly count?: (signal: AbortSignal, within: string) => Promise<number>;
  /** Returns what needs attention, for the first page. */
  readonly problems?: (signal: AbortSignal) => Promise<readonly (string | Problem)[]>;
  /** Returns numbers for the first page. */
  readonly figures?: (signal: AbortSignal) => Promise<readonly Figure[]>;
  /** Returns the nodes for the picture on the first page. */
  readonly picture?: () => readonly PictureNode[];
}
