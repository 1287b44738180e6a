export {
  type EditableText,
  type Person as Writer,
  type Place,
  type Presence,
  type PresenceChannel as Others,
  textIn,
} from "@coterie/crdt";
export { carets } from "./carets.ts";
export { redo, replicated, undo } from "./extension.ts";
