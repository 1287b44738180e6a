import { InvalidArgumentError, type Person, type Place, type PresenceChannel } from "@coterie/crdt";
import { carets } from "@coterie/crdt-prosemirror";
import { type Editor, Extension } from "@tiptap/core";
import { Plugin } from "@tiptap/pm/state";
import { textOf } from "./collaboration.ts";

/** A name, a CSS color, and any other JSON fields. */
export type CollaborationUser = Person & Readonly<Record<string, unknown>>;

export interface CollaborationCaretOptions {
  /** The presence channel, such as `room.others` of `@coterie/crdt-sync`. Required. */
  others: PresenceChannel | null;
  user: CollaborationUser;
}

export interface CollaborationCaretStorage {
  /** This user, followed by the users of the other pages. */
  users: (CollaborationUser & { readonly replica: string })[];
}

declare module "@tiptap/core" {
  interface Commands<ReturnType> {
    coterieCollaborationCaret: {
      /** Changes fields of this user, such as `name` or `color`. */
      updateUser: (attributes: Partial<CollaborationUser>) => ReturnType;
    };
  }

  interface Storage {
    collaborationCaret: CollaborationCaretStorage;
  }
}

/** What each editor tells the other pages. It outlives the plugins, which Tiptap creates again for each mount. */
const presences = new WeakMap<Editor, OwnPresence>();

/** Shows the carets and selections of other users, and sends this user's. Requires the Collaboration extension. */
export const CollaborationCaret: Extension<CollaborationCaretOptions, CollaborationCaretStorage> =
  Extension.create<CollaborationCaretOptions, CollaborationCaretStorage>({
    name: "collaborationCaret",
    priority: 999,

    addOptions: () => ({ others: null, user: { name: "Anonymous", color: "gray" } }),
    addStorage: () => ({ users: [] }),

    onBeforeCreate() {
      const { others, user } = this.options;
      if (typeof others?.onChange !== "function")
        throw new InvalidArgumentError(
          "CollaborationCaret needs a presence channel. Use CollaborationCaret.configure({ others: room.others, user }).",
        );
      presences.set(this.editor, new OwnPresence(others, user, textOf(this.editor).replica, this.storage));
    },

    onDestroy() {
      presences.get(this.editor)?.removeCaret();
    },

    addCommands: () => ({
      updateUser:
        (attributes) =>
        ({ editor, dispatch }) => {
          if (dispatch) presences.get(editor)?.updateUser(attributes);
          return true;
        },
    }),

    addProseMirrorPlugins() {
      const own = presences.get(this.editor)!;
      const users = new Plugin({ view: () => ({ destroy: own.follow() }) });
      return [users, carets(textOf(this.editor), own, this.options.user)];
    },
  });

/** Combines the current user with the selection that the carets plugin sends. */
class OwnPresence implements PresenceChannel {
  readonly #others: PresenceChannel;
  readonly #replica: string;
  readonly #storage: CollaborationCaretStorage;
  #user: CollaborationUser;
  #place: Partial<Place> | undefined;
  #isAnnounced = false;

  constructor(
    others: PresenceChannel,
    user: CollaborationUser,
    replica: string,
    storage: CollaborationCaretStorage,
  ) {
    this.#others = others;
    this.#user = user;
    this.#replica = replica;
    this.#storage = storage;
  }

  get states(): PresenceChannel["states"] {
    return this.#others.states;
  }

  onChange(listener: () => void): () => void {
    return this.#others.onChange(listener);
  }

  set({ anchor, head }: Partial<Place>): void {
    this.#place = anchor && head && { anchor, head };
    this.#send();
  }

  /** Announces the user, and updates `users` until the returned function is called. */
  follow(): () => void {
    // React creates editors while it renders, and other components must not be updated then.
    if (!this.#isAnnounced) queueMicrotask(() => this.#send());
    this.#isAnnounced = true;
    this.#listUsers();
    return this.#others.onChange(() => this.#listUsers());
  }

  updateUser(attributes: Partial<CollaborationUser>): void {
    this.#user = { ...this.#user, ...attributes } as CollaborationUser;
    this.#send();
    this.#listUsers();
  }

  /** Sends nothing if this editor never had a caret, because another editor may use the same channel. */
  removeCaret(): void {
    if (this.#place !== undefined) this.set({});
  }

  #send(): void {
    this.#others.set({ ...this.#user, ...this.#place });
  }

  #listUsers(): void {
    const others = [...this.#others.states]
      .filter(([replica, state]) => replica !== this.#replica && typeof state.name === "string")
      .map(([replica, { anchor: _anchor, head: _head, ...user }]) => ({ ...user, replica }));
    this.#storage.users = [{ ...this.#user, replica: this.#replica }, ...others];
  }
}
