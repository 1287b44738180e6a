export {
  type EditableText,
  type Others,
  type Person as Writer,
  type Place,
  type Presence,
  textIn,
} from "@coterie/crdt";
export { carets } from "./carets.ts";
export { redo, replicated, undo } from "./extension.ts";
