export { type EditableRichText, type Others, type Person, type Presence, textIn } from "@coterie/crdt";
export { assign } from "./assign.ts";
export { carets } from "./carets.ts";
export { append, documentOf, marksFor, redo, redoDepth, replicated, undo, undoDepth } from "./plugin.ts";
