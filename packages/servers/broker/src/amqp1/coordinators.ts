import type { Receiver, Session, Typed } from "rhea";

interface Attach {
  target?: Typed | null;
}

const descriptors: readonly unknown[] = [0x30, "amqp:coordinator:list"];
const marked = new WeakSet<Attach>();

/** rhea 3.0 does not know the target of a transaction coordinator. It would print a warning and report a link without a target. */
export function markCoordinators(session: Session): void {
  const inner = session as unknown as { on_attach(frame: { readonly performative: Attach }): void };
  const attach = inner.on_attach;
  inner.on_attach = (frame) => {
    if (descriptors.includes(frame.performative.target?.descriptor?.value)) {
      marked.add(frame.performative);
      frame.performative.target = null;
    }
    attach.call(inner, frame);
  };
}

/** Whether the client has attached the link to begin transactions. */
export function isCoordinator(link: Receiver): boolean {
  return marked.has((link as unknown as { readonly remote: { readonly attach: Attach } }).remote.attach);
}
