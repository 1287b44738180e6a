import { InvalidArgumentError, type Schema, type TextView, type ViewOf } from "@coterie/crdt";
import { useMemo } from "react";
import { type Field, FieldBinding } from "./field-binding.ts";
import { handleOf } from "./hooks.ts";
import type { Shared, SharedDocument, SharedText } from "./interface.ts";
import { useStore } from "./store.ts";

/** The `ref` of one `<textarea>` or `<input>`. */
export type TextRef = (field: Field | null) => void;

/**
 * Binds a text to a field: `<textarea ref={useText(notes, (root) => root.body)} />`. Do not give the field a `value`. Edits do
 * not re-render the component.
 */
export function useText(shared: SharedText): TextRef;
export function useText<S extends Schema>(
  shared: SharedDocument<S>,
  select: (root: ViewOf<S>) => TextView | undefined,
): TextRef;
export function useText(shared: Shared, select?: (root: never) => TextView | undefined): TextRef {
  const handle = handleOf(shared);
  const isDocument = handle.root !== undefined;
  const viewOf = (): TextView | undefined => {
    if (!isDocument) return undefined;
    const view = select?.(handle.root as never);
    if (select === undefined || (view !== undefined && !isPlainText(view)))
      throw new InvalidArgumentError(
        "useText needs a function that selects a plain text of the document, such as (root) => root.title.",
      );
    return view;
  };
  // A change can put another text at a selected index. Views are created on each access, so their paths are compared.
  const path = useStore(handle.changes, () => JSON.stringify(viewOf()?.path));
  // biome-ignore lint/correctness/useExhaustiveDependencies: the path identifies the selected text.
  return useMemo(() => {
    const view = viewOf();
    let binding: FieldBinding | undefined;
    return (field) => {
      binding?.destroy();
      binding = undefined;
      if (field === null) return;
      if (isDocument && view === undefined) field.value = "";
      else binding = new FieldBinding(field, handle.textOf(view), handle);
    };
  }, [handle, path]);
}

function isPlainText(view: object): boolean {
  return (
    typeof (view as Partial<TextView> | null)?.slice === "function" && "path" in view && !("runs" in view)
  );
}
