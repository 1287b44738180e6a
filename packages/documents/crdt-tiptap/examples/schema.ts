import { schema } from "@coterie/crdt";
import { richTextFor } from "@coterie/crdt-tiptap";
import { TaskItem, TaskList } from "@tiptap/extension-list";
import { TableKit } from "@tiptap/extension-table";
import { StarterKit } from "@tiptap/starter-kit";

/** The server and the page use the same extensions and the same schema. */
export const extensions = [StarterKit.configure({ undoRedo: false }), TableKit, TaskList, TaskItem];
export const article = schema.map({ body: richTextFor(extensions) });
