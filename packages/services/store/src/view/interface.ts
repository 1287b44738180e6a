import type { Wait } from "@coterie/ports";
import type { StandardSchema } from "@coterie/service-kit/internal";
import type { GetOptions, RangeOptions, WatchOptions } from "../store.ts";
import type { PutOptions } from "../transaction.ts";

export interface StoreViewOptions<In, Out> {
  /** Checks each value that is written or read. Reads return the schema's output. Default: values are not checked. */
  readonly schema?: StandardSchema<In, Out> | undefined;
}

export interface ViewEntry<Value> {
  /** The key without the view's prefix. */
  readonly key: string;
  readonly value: Value;
  /** The revision that set this value. */
  readonly revision: number;
}

export interface ViewListOptions extends RangeOptions {
  /** Only keys that begin with this text, after the view's prefix. */
  readonly prefix?: string | undefined;
  /** Only keys after this one. */
  readonly after?: string | undefined;
}

export interface ViewPage<Value> {
  readonly entries: readonly ViewEntry<Value>[];
  /** The revision of the page. To miss no changes, watch from the next revision. */
  readonly revision: number;
  /** The `after` of the next page; undefined on the last page. */
  readonly next: string | undefined;
}

export interface ViewWatchOptions extends WatchOptions {
  /** Only keys that begin with this text, after the view's prefix. */
  readonly prefix?: string | undefined;
}

export type ViewChange<Value> = Omit<ViewEntry<Value>, "value"> & {
  /** Whether the next change of the watch belongs to the same revision. */
  readonly more: boolean;
} & (
    | { readonly type: "put"; readonly value: Value }
    | { readonly type: "delete"; readonly value: undefined }
  );

export interface ViewWatch<Value>
  extends AsyncIterableIterator<ViewChange<Value>, undefined, undefined>,
    AsyncDisposable {}

/**
 * The keys under a prefix, whose values are stored as JSON. Writes take `In`, and reads return `Out`. The calls throw the store's
 * errors. Writes also throw `InvalidInputError`, and reads throw `StoreValueError`.
 */
export interface StoreView<In, Out = In> {
  readonly prefix: string;
  /** Resolves with the value, or with undefined if the key does not exist. */
  get(key: string, options?: GetOptions): Promise<Out | undefined>;
  /** Resolves with the new revision. */
  put(key: string, value: In, options?: PutOptions & Wait): Promise<number>;
  /** Resolves with whether the key existed. */
  delete(key: string, options?: Wait): Promise<boolean>;
  /**
   * Replaces the value atomically with the result of `change`, and resolves with the new value. If another process writes the key
   * first, `change` runs again, so it must have no side effects. The key keeps its lease. `timeoutMs` applies to each read and
   * write. Stored fields that the schema lacks are kept. Throws `StoreValueError` if they are in an array that `change` has changed,
   * and `BusyError` after 100 conflicts in a row.
   */
  update(key: string, change: (value: Out | undefined) => In, options?: Wait): Promise<Out>;
  /** Reads one page, in the order of the keys. */
  list(options?: ViewListOptions): Promise<ViewPage<Out>>;
  /** Reads all pages at one revision. */
  entries(options?: ViewListOptions): AsyncIterable<ViewEntry<Out>>;
  /** Yields every change once and in order. An error ends the watch. */
  watch(options?: ViewWatchOptions): ViewWatch<Out>;
}
