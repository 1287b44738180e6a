import {
  type EditableText,
  type GroupingUndo,
  type Text,
  type TextView,
  textIn,
  trackValue,
  type Undo,
} from "@coterie/crdt";
import type { Content, DocumentConnection, RetryableRoom } from "@coterie/crdt-sync/client";
import type { DocumentStatus, Shared } from "./interface.ts";
import { MergedPresence } from "./presence.ts";
import { reuse, Store } from "./store.ts";
import { UndoSteps } from "./undo-steps.ts";

const undoStepsMax = 1_000;

const unopened: DocumentStatus = {
  isConnected: false,
  isStored: false,
  isKept: false,
  mayWrite: undefined,
  error: undefined,
  isLoaded: false,
};

/**
 * One document and the stores that hooks read. Creating a handle has no side effects, because React may discard a render. The
 * session opens and closes its room.
 */
export class Handle implements Shared {
  readonly name: string;
  readonly content: Content;
  readonly others: MergedPresence = new MergedPresence();
  /** The number of changes so far. */
  readonly changes: Store<number>;
  readonly value: Store<unknown>;
  readonly status: Store<DocumentStatus>;
  readonly room: Store<RetryableRoom | undefined>;
  readonly states: Store<readonly object[]>;
  readonly undoState: Store<{ readonly canUndo: boolean; readonly canRedo: boolean }>;
  /** Whether the current transaction belongs to the previous undo step. */
  continuesStep = false;
  readonly #changed: (handle: Handle) => void;
  #room: RetryableRoom | undefined;
  #stopStatus: (() => void) | undefined;
  #undo: GroupingUndo | undefined;
  #openError: Error | undefined;
  #users = 0;
  #isLoaded = false;
  #hasWritten = false;

  /** Calls `changed` when the handle may need a room, or may no longer need it. */
  constructor(name: string, content: Content, changed: (handle: Handle) => void, hasCopy = false) {
    this.name = name;
    this.content = content;
    this.#changed = changed;
    let count = 0;
    const value = "root" in content ? trackValue(content, reuse) : (): unknown => String(content);
    this.changes = new Store(0, () => count);
    this.value = new Store(value(), value, (_, next) => next);
    this.room = new Store<RetryableRoom | undefined>(undefined, () => this.#room);
    this.status = new Store(unopened, () => ({
      ...(this.#room?.status ?? { ...unopened, error: this.#openError }),
      isLoaded: this.#isLoaded,
    }));
    this.states = new Store<readonly object[]>([], () =>
      [...this.others.states]
        // A client that has withdrawn its state sends an empty one, to which the server adds `user`.
        .filter(([, state]) => Object.keys(state).some((key) => key !== "user"))
        .map(([replica, state]) => ({ ...state, replica })),
    );
    this.undoState = new Store<{ canUndo: boolean; canRedo: boolean }>(
      { canUndo: false, canRedo: false },
      () => ({ canUndo: this.#undo?.canUndo ?? false, canRedo: this.#undo?.canRedo ?? false }),
    );
    this.others.onChange(this.states.invalidate);
    (content as Text).onChange(({ origin }) => {
      count++;
      // Without a local copy, closing the room would also lose an update that the program has applied.
      if (origin === "local" || !hasCopy) {
        this.#hasWritten = true;
        changed(this);
      }
      for (const store of [this.value, this.changes, this.undoState]) store.invalidate();
    });
    // An editor's binding tracks the undo history of a plain text itself, so that history starts on demand.
    if ("root" in content) this.trackUndo();
  }

  get root(): unknown {
    return "root" in this.content ? this.content.root : undefined;
  }

  get isUsed(): boolean {
    return this.#users > 0;
  }

  /** Whether the server lacks local changes, and may still accept them. */
  get hasUnsent(): boolean {
    const { isStored, mayWrite, error } = this.status.get();
    return this.#hasWritten && !isStored && mayWrite !== false && error === undefined;
  }

  /** Marks the document as used by a component; returns a function that ends the use. */
  retain(): () => void {
    this.#users++;
    this.#changed(this);
    return () => {
      this.#users--;
      this.#changed(this);
    };
  }

  open(client: DocumentConnection): void {
    if (this.#room !== undefined || this.#openError !== undefined) return;
    try {
      const room = client.open(this.name, this.content);
      this.#room = room;
      let awaited: Promise<void> | undefined;
      const loaded = (): void => {
        this.#isLoaded = true;
        this.status.invalidate();
      };
      // The room has a new promise once an error has cleared. The status has the reason why a document cannot be loaded.
      const awaitLoaded = (): void => {
        if (awaited !== room.loaded) room.loaded.then(loaded, awaitLoaded);
        awaited = room.loaded;
      };
      this.#stopStatus = room.onStatus(() => {
        awaitLoaded();
        this.status.invalidate();
        this.#changed(this);
      });
      awaitLoaded();
    } catch (error) {
      this.#openError = error as Error;
    }
    this.#roomChanged();
  }

  close(): void {
    this.#stopStatus?.();
    this.#room?.[Symbol.dispose]();
    this.#room = undefined;
    this.#openError = undefined;
    this.#hasWritten = false;
    this.#roomChanged();
  }

  /** Starts the undo history, unless it has started already. */
  trackUndo(): GroupingUndo {
    // A document has one undo history. `textIn` shares it with editors, whichever part of the document it is given.
    this.#undo ??= this.textOf({ path: [] } as unknown as TextView).trackUndo({
      stepsMax: undoStepsMax,
      joins: () => this.continuesStep,
    }) as GroupingUndo;
    return this.#undo;
  }

  readonly undo = (): boolean => this.revert("undo");
  readonly redo = (): boolean => this.revert("redo");
  readonly steps: UndoSteps = new UndoSteps(() => this.trackUndo());

  /** Returns a text of the document, or the content itself if that is a text. */
  textOf(view: TextView | undefined): EditableText {
    return "root" in this.content ? textIn(this.content, view!) : this.content;
  }

  revert(turn: "undo" | "redo", history: Undo = this.trackUndo()): boolean {
    try {
      return history[turn]();
    } finally {
      // A step that other users have overwritten is removed without a change event.
      this.undoState.invalidate();
    }
  }

  #roomChanged(): void {
    this.others.attach(this.#room?.others);
    this.room.invalidate();
    this.status.invalidate();
  }
}
