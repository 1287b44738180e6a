import { schema } from "@coterie/crdt";

const { map, record, text, enableWinsFlag } = schema;

/** The server and the page use the same schema. */
export const todoList = map({ items: record(map({ title: text(), done: enableWinsFlag() })), notes: text() });
