export { type EditableRichText, type Others, type Person, type Presence, textIn } from "@coterie/crdt";
export { append, documentOf, marksFor, redo, redoDepth, replicated, undo, undoDepth } from "./plugin.ts";
export { carets } from "./selections/carets.ts";
export { assign } from "./writing/assign.ts";
