import {
  type SharedDocument,
  useDocument,
  useOthers,
  usePresence,
  useStatus,
  useText,
  useUndo,
  useValue,
} from "@coterie/crdt-react";
import { todoList } from "./schema.ts";

type List = SharedDocument<typeof todoList>;

export function Todos({ name }: { name: string }) {
  const list = useDocument("todos", todoList);
  const ids = useValue(list, ({ items }) => Object.keys(items));
  const isStored = useStatus(list, (status) => status.isStored);
  const others = useOthers<{ name: string }>(list);
  const { undo, canUndo } = useUndo(list);
  usePresence(list, { name });
  return (
    <main>
      <p>
        {isStored ? "Saved" : "Not saved yet"}. Also here: {others.map((other) => other.name).join(", ")}
      </p>
      {ids.map((id) => (
        <Item key={id} list={list} id={id} />
      ))}
      <button type="button" onClick={() => list.root.items.add(`${Date.now()} ${list.content.replica}`)}>
        Add
      </button>
      <button type="button" onClick={undo} disabled={!canUndo}>
        Undo
      </button>
      <textarea aria-label="Notes" ref={useText(list, (root) => root.notes)} />
    </main>
  );
}

function Item({ list, id }: { list: List; id: string }) {
  const isDone = useValue(list, ({ items }) => items[id]?.done ?? false);
  const { done } = list.root.items.at(id);
  return (
    <p>
      <input
        aria-label="Done"
        type="checkbox"
        checked={isDone}
        onChange={() => (isDone ? done.disable() : done.enable())}
      />
      <input aria-label="Title" ref={useText(list, (root) => root.items.at(id).title)} />
      <button type="button" onClick={() => list.root.items.delete(id)}>
        Remove
      </button>
    </p>
  );
}
