// The order of a `listOf` reports the ids that readers see. These also depend on the presence marks of its items.

import { frozenSteps } from "../../sequence/events/changes.ts";
import type { SequencePart } from "../contents/sequences.ts";
import type { Entry } from "../entries/entry.ts";
import type { OrderEvents } from "../events.ts";
import { shownOrder } from "./shown-order.ts";

export const orderEvents: OrderEvents = {
  collect(events, changes, touched) {
    const parts = new Map<Entry, SequencePart | undefined>();
    for (const { name, above } of touched) {
      const list = name === 0 ? above!.above!.above?.current() : undefined;
      if (list?.shape.isList) parts.set(list, list.field(list.shape.numberOf("order")!).part as SequencePart);
    }
    for (const part of changes.keys())
      if (part.entry.above?.shape.isList) parts.set(part.entry.above.current(), part);
    for (const [list, part] of parts) {
      if (part === undefined) continue;
      const steps = frozenSteps(shownOrder(list, events, part).steps.take());
      if (steps.length > 0) changes.set(part, { steps });
      else changes.delete(part);
    }
  },
  restart(events) {
    for (const { entry } of events.contents?.unpackedSequences ?? [])
      if (entry.above?.shape.isList) shownOrder(entry.above, events).steps.take();
  },
};
