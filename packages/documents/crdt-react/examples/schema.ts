import { schema } from "@coterie/crdt";

const { map, removeWinsRecord, text, enableWinsFlag } = schema;

/** The server and the page use the same schema. */
export const todoList = map({
  items: removeWinsRecord(map({ title: text(), done: enableWinsFlag() })),
  notes: text(),
});
