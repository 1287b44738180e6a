import type { link, Session } from "rhea";

/** Members of rhea's sessions that are missing from its types. */
interface Inner {
  links: Record<string, link>;
  on_attach(frame: { readonly performative: { readonly name: string; readonly role?: boolean } }): void;
  remove_link(link: link): void;
}

/**
 * Two links may have the same name if their directions differ. Qpid's clients use this to send to the queue that they consume
 * from. rhea 3.0 identifies links by name only, so the earlier link is stored under another name.
 */
export function separateLinkNames(session: Session): void {
  const inner = session as unknown as Inner;
  const { on_attach: attach, remove_link: remove } = inner;
  inner.on_attach = (frame) => {
    const { name, role: takes = false } = frame.performative;
    const known = Object.hasOwn(inner.links, name) ? inner.links[name]! : undefined;
    if (known !== undefined && known.is_sender() !== takes) {
      delete inner.links[name];
      inner.links[`${takes ? "from" : "to"} ${name}`] = known;
    }
    attach.call(inner, frame);
  };
  inner.remove_link = (link) => {
    const others = Object.entries(inner.links).filter(([, other]) => other !== link);
    remove.call(inner, link);
    inner.links = Object.fromEntries(others);
  };
}
