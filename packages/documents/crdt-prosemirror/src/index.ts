export {
  type EditableRichText,
  type Person,
  type Presence,
  type PresenceChannel,
  textIn,
} from "@coterie/crdt";
export { append, documentOf, marksFor, redo, redoDepth, replicated, undo, undoDepth } from "./plugin.ts";
export { carets } from "./selections/carets.ts";
export { assign } from "./writing/assign.ts";
