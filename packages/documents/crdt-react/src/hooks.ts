import {
  createDocument,
  createText,
  type DocumentOptions,
  InvalidArgumentError,
  type Schema,
  type ValueOf,
} from "@coterie/crdt";
import type { RetryableRoom } from "@coterie/crdt-sync/client";
import { useCallback, useEffect, useMemo, useState } from "react";
import { Handle } from "./handle.ts";
import type { DocumentStatus, Shared, SharedDocument, SharedText } from "./interface.ts";
import { useSession } from "./provider.ts";
import { useStore } from "./store.ts";

/**
 * Opens a document, or a plain text if there is no schema. Components that use the same name share one document, which has the
 * schema and options of the first component. This hook does not trigger a re-render when the document changes: see `useValue`.
 */
export function useDocument(name: string): SharedText;
export function useDocument<const S extends Schema>(
  name: string,
  schema: S,
  options?: Omit<DocumentOptions, "unsafeReplicaId">,
): SharedDocument<S>;
export function useDocument(name: string, schema?: Schema, options?: object): Shared {
  const session = useSession();
  if (typeof name !== "string")
    throw new InvalidArgumentError(
      "The name of a document must be a string. Render the component only once the name is known.",
    );
  // biome-ignore lint/correctness/useExhaustiveDependencies: a schema that is written inline must not open the document again.
  const handle = useMemo(
    () => session.handleOf(name, () => (schema ? createDocument(schema, options) : createText())),
    [session, name],
  );
  useEffect(() => handle.retain(), [handle]);
  if ((schema === undefined) !== (handle.root === undefined))
    throw new InvalidArgumentError(
      `${JSON.stringify(name)} is open both with and without a schema. Pass the same schema wherever you use this name.`,
    );
  return handle;
}

export function handleOf(shared: Shared): Handle {
  if (shared instanceof Handle) return shared;
  throw new InvalidArgumentError("The first argument of this hook must be the result of useDocument.");
}

/** Returns the content as plain data, or a selected part. The component re-renders only if the result has changed. */
export function useValue<R = string>(shared: SharedText, select?: (value: string) => R): R;
export function useValue<S extends Schema, R = ValueOf<S>>(
  shared: SharedDocument<S>,
  select?: (value: ValueOf<S>) => R,
): R;
export function useValue(shared: Shared, select?: unknown): unknown {
  return useStore(handleOf(shared).value, select as (value: unknown) => unknown);
}

/** Returns the sync status, or a selected part. `isStored` changes with every edit, so select what you show. */
export function useStatus<R = DocumentStatus>(shared: Shared, select?: (status: DocumentStatus) => R): R {
  return useStore(handleOf(shared).status, select);
}

/** Returns the document's room, for functions of `@coterie/crdt-sync` that take one. Undefined until the room is open. */
export function useRoom(shared: Shared): RetryableRoom | undefined {
  return useStore(handleOf(shared).room);
}

/** The state of another client. Only `user` comes from the server; the client can send any other fields. */
export type Other<State> = Partial<State> & { readonly replica: string; readonly user?: string };

/** Returns the states of the other clients that have set one, or a selected part. */
export function useOthers<State = Record<string, unknown>, R = readonly Other<State>[]>(
  shared: Shared,
  select?: (others: readonly Other<State>[]) => R,
): R {
  return useStore(handleOf(shared).states, select as (others: readonly object[]) => R);
}

/** Shows a JSON state to the other clients while the component is mounted. The fields of several components are merged. */
export function usePresence(shared: Shared, state: object | undefined): void {
  const { others } = handleOf(shared);
  const [owner] = useState(() => ({}));
  const json = JSON.stringify(state) as string | undefined;
  useEffect(() => others.setPart(owner, json && JSON.parse(json)), [others, owner, json]);
  useEffect(() => () => others.setPart(owner, undefined), [others, owner]);
}

export interface UndoControls {
  readonly canUndo: boolean;
  readonly canRedo: boolean;
  /** Reverts this client's last change. Returns false if there is none. */
  readonly undo: () => boolean;
  readonly redo: () => boolean;
}

export interface GroupingUndoControls extends UndoControls {
  /** Starts one undo step for all changes until the next `endStep` or `beginStep`, such as those of a drag. */
  readonly beginStep: () => void;
  readonly endStep: () => void;
}

/** Returns the undo history of this client's changes. All components, fields and editors of a document share it. */
export function useUndo(shared: Shared): GroupingUndoControls {
  const handle = handleOf(shared);
  useEffect(() => void handle.trackUndo(), [handle]);
  const state = useStore(handle.undoState);
  const [owner] = useState(() => ({}));
  const beginStep = useCallback((event?: Event) => handle.steps.begin(owner, event), [handle, owner]);
  useEffect(() => () => handle.steps.unmount(owner), [handle, owner]);
  return useMemo(() => {
    const { undo, redo, steps } = handle;
    return { ...state, undo, redo, beginStep, endStep: steps.end };
  }, [state, handle, beginStep]);
}
