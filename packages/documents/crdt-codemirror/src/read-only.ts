import { EditorState, type Extension, Prec, StateEffect, StateField } from "@codemirror/state";
import { ViewPlugin } from "@codemirror/view";
import { type EditableText, writeAccessOf } from "@coterie/crdt";

/** Makes an editor read-only while the server does not accept the user's changes. */
export function readOnlyForReaders(text: EditableText): Extension {
  const access = writeAccessOf(text);
  const change = StateEffect.define<boolean>();
  const mayWrite = StateField.define<boolean>({
    create: () => access.mayWrite,
    update: (value, { effects }) => effects.findLast((effect) => effect.is(change))?.value ?? value,
  });
  const plugin = ViewPlugin.define((view) => {
    let isOpen = true;
    const follow = (): void => {
      if (isOpen && view.state.field(mayWrite, false) === !access.mayWrite)
        view.dispatch({ effects: change.of(access.mayWrite), filter: false });
    };
    const stop = access.onChange(follow);
    // The state may be older than the last change of the rights.
    queueMicrotask(follow);
    return {
      destroy() {
        isOpen = false;
        stop();
      },
    };
  });
  // A writer's editor gets no value, so that the program's own setting applies.
  const readOnly = EditorState.readOnly.computeN([mayWrite], (state) =>
    state.field(mayWrite) ? [] : [true],
  );
  return [mayWrite, Prec.highest(readOnly), plugin];
}
