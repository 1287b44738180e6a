export { type EditableRichText, textIn } from "@coterie/crdt";
export {
  CollaborationCaret,
  type CollaborationCaretOptions,
  type CollaborationCaretStorage,
  type CollaborationUser,
} from "./caret.ts";
export { Collaboration, type CollaborationOptions } from "./collaboration.ts";
export { assignContent, contentOf, richTextFor } from "./content.ts";
export { isChangeOrigin } from "./other-extensions.ts";
