import { defaultKeymap } from "@codemirror/commands";
import { EditorState } from "@codemirror/state";
import { drawSelection, EditorView, highlightActiveLine, keymap, lineNumbers } from "@codemirror/view";
import {
  type AntiEntropy,
  type Codec,
  createAntiEntropy,
  createAwareness,
  createText,
  json,
  sequenceSource,
  type Text,
} from "@coterie/crdt";
import { carets, type Others, type Presence, replicated } from "./binding.ts";
import type { Link } from "./link.ts";

/** The clock and randomness that `createAntiEntropy` needs. On a server, the host provides both. */
const host = {
  clock: {
    now: () => performance.now(),
    wake(at: number, fn: () => void): () => void {
      const timer = setTimeout(fn, Math.max(0, at - performance.now()));
      return () => clearTimeout(timer);
    },
  },
  random: { float: () => Math.random() },
};

/** One side of the page: a replica of the text, its editor, and its end of the link. */
export class Replica {
  readonly id: string;
  readonly text: Text;
  readonly view: EditorView;
  readonly exchange: AntiEntropy;

  constructor(
    id: string,
    peer: string,
    color: string,
    link: Link,
    parent: HTMLElement,
    onChange: () => void,
  ) {
    this.id = id;
    this.text = createText({ replica: id });
    this.exchange = createAntiEntropy(host, {
      channel: link.end(id, "text"),
      source: sequenceSource(this.text),
      peers: [peer],
      intervalMs: 400,
      pushDelayMs: 0,
    });
    const others = othersOver(link, id, peer, this.text.replica);
    this.view = new EditorView({
      parent,
      state: EditorState.create({
        doc: this.text.toString(),
        extensions: [
          replicated(this.text),
          carets(this.text, others, { name: id, color }),
          lineNumbers(),
          drawSelection(),
          highlightActiveLine(),
          keymap.of(defaultKeymap),
          EditorView.contentAttributes.of({ "aria-label": `${id}'s text` }),
        ],
      }),
    });
    this.text.onChange(({ origin }) => {
      if (origin === "local") this.exchange.changed();
      onChange();
    });
  }
}

/** Exchanges carets with the other side over the link. */
function othersOver(link: Link, id: string, peer: string, replica: string): Others {
  const awareness = createAwareness(json as Codec<Presence>, { replica, timeoutMs: 10_000 });
  const listeners = new Set<() => void>();
  const tell = (): void => {
    for (const listener of listeners) listener();
  };
  const channel = link.end(id, "presence");
  channel.receive((_, message) => {
    awareness.apply(message, performance.now());
    tell();
  });
  setInterval(() => {
    const { left, message } = awareness.tick(performance.now());
    if (message !== undefined) channel.send(peer, message);
    if (left.length > 0) tell();
  }, 1_000);
  return {
    get states() {
      return awareness.states;
    },
    set: (presence) => void channel.send(peer, awareness.set(presence, performance.now())),
    onChange(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
}
