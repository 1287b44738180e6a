import type { GroupingUndo } from "@coterie/crdt";

/** A pointer event of React or of the DOM. */
type Press = Partial<Pick<PointerEvent, "type" | "pointerId" | "target" | "currentTarget">>;

interface OpenStep {
  /** Stands for the component that has begun the step. */
  readonly owner: object;
  isUnmounted: boolean;
  /** Set while the pointer that has begun the step is down. */
  stopWatching?: (() => void) | undefined;
}

/**
 * Ends an undo step whose component can no longer do so, such as a card that is deleted during a drag. A dragged card may also
 * mount again in another column, so the step lasts as long as its pointer is down.
 */
export class UndoSteps {
  readonly #undo: () => GroupingUndo;
  #open: OpenStep | undefined;

  constructor(undo: () => GroupingUndo) {
    this.#undo = undo;
  }

  /** `event` is given if `beginStep` itself is the handler of an element. */
  begin(owner: object, event?: Press): void {
    this.#undo().beginStep();
    this.#open?.stopWatching?.();
    const step: OpenStep = { owner, isUnmounted: false };
    this.#open = step;
    const press: Press | undefined = event?.pointerId === undefined ? globalThis.window?.event : event;
    const page = (press?.target as Node | null | undefined)?.ownerDocument;
    if (!page || (press?.type !== "pointerdown" && press?.type !== "pointermove")) return;
    const element = event?.currentTarget as Node | null | undefined;
    step.stopWatching = onRelease(page, press.pointerId, () => {
      step.stopWatching = undefined;
      if (step.isUnmounted || element?.isConnected === false) this.end();
    });
  }

  readonly end = (): void => {
    this.#open?.stopWatching?.();
    this.#open = undefined;
    this.#undo().endStep();
  };

  unmount(owner: object): void {
    if (this.#open?.owner !== owner) return;
    this.#open.isUnmounted = true;
    if (this.#open.stopWatching === undefined) this.end();
  }
}

/** Calls the listener after the page's own handlers, whose changes belong to the drag. Returns a function that cancels it. */
function onRelease(page: Document, pointerId: number | undefined, listener: () => void): () => void {
  const types = ["pointerup", "pointercancel"] as const;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const stop = (): void => {
    clearTimeout(timer);
    for (const type of types) page.removeEventListener(type, released, true);
  };
  const released = (event: PointerEvent): void => {
    if (event.pointerId !== pointerId) return;
    stop();
    timer = setTimeout(listener);
  };
  for (const type of types) page.addEventListener(type, released, true);
  return stop;
}
