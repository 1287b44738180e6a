import { type BoundedCounter, boundedCounter, checkRights } from "../../counters/bounded-counter.ts";
import { isDrawn, labelOf } from "../../drawn-ids.ts";
import { InvalidArgumentError } from "../../errors.ts";
import type { Causal } from "../../kernel/dot-store.ts";
import { checkReplicaId } from "../../sequence/replicas.ts";
import type { Cell, Leaf } from "./leaf.ts";
import { beginGeneration, changed, changeGeneration, type Generations, resettable } from "./resettable.ts";

export interface BoundedCounterView {
  readonly value: number;
  /** The amount by which this replica may decrement the counter without coordination. */
  readonly rights: number;
  increment(by?: number): void;
  /** Throws InvalidArgumentError if this replica has too few rights. */
  decrement(by?: number): void;
  /** `to` is the property `replica` of the recipient's document, not its label. */
  transfer(to: string, amount: number): void;
}

type Stock = Causal<Generations<BoundedCounter>>;

const type = resettable(boundedCounter);
const sumOf = ({ store }: Stock): number =>
  store.reduce((sum, { state }) => sum + boundedCounter.value(state), 0);
const rightsOf = ({ store }: Stock, replica: string): number =>
  store.reduce((sum, { state }) => sum + boundedCounter.rights(state, replica), 0);

/**
 * A bounded counter that can be reset. Its value is held in stocks, each of which is a separate bounded counter. A reset
 * removes the stocks that it has seen as a whole, including concurrent changes to them. Otherwise, spent rights could not be
 * distinguished from removed rights. No stock falls below zero, so their sum does not either.
 *
 * Undo reverts decrements, but not increments, because other replicas may have spent the rights.
 */
export const boundedCounterLeaf: Leaf<BoundedCounterView, number> = {
  type,
  dots: type.dots,
  value: sumOf,
  restore(_, value, cell: Cell<Stock>) {
    const { replica } = cell;
    const fill = (stock: BoundedCounter): BoundedCounter => boundedCounter.increment(stock, replica, value);
    // Adds a separate stock, which undo can remove as a whole.
    if (value > 0) cell.change((state) => beginGeneration(boundedCounter, state, replica, fill));
  },
  view(cell: Cell<Stock>) {
    const { replica } = cell;
    const increment = (by?: number, inverse?: () => void): void =>
      cell.change(
        (state) =>
          changeGeneration(boundedCounter, state, replica, (stock) =>
            boundedCounter.increment(stock, replica, by),
          ),
        inverse,
      );
    const decrement = (by: number): void =>
      cell.change(
        (state) => give(state, replica, by, (stock, part) => boundedCounter.decrement(stock, replica, part)),
        () => increment(by, () => by <= rightsOf(cell.state, replica) && decrement(by)),
      );
    return {
      get value() {
        return sumOf(cell.state);
      },
      get rights() {
        return rightsOf(cell.state, replica);
      },
      increment: (by) => increment(by),
      decrement: (by = 1) => decrement(by),
      transfer(to, amount) {
        checkReplicaId(to);
        // Several replicas may share a label, so none of them could spend its rights.
        if (labelOf(replica) !== replica && !isDrawn(to))
          throw new InvalidArgumentError(
            "Rights belong to a replica's id, not to its label. Transfer them to the property replica of the recipient's " +
              "document. To transfer them to an unsafeReplicaId, open this document without the option replica.",
          );
        cell.change((state) =>
          give(state, replica, amount, (stock, part) => boundedCounter.transfer(stock, replica, to, part)),
        );
      },
    };
  },
};

/** Gives away an amount of a replica's rights, from as many stocks as needed. Throws if the replica has too few rights. */
function give(
  state: Stock,
  replica: string,
  amount: number,
  take: (stock: BoundedCounter, part: number) => BoundedCounter,
): Stock {
  // Rights that 1.x has stored belong to what is now a label.
  const label = labelOf(replica);
  if (amount > rightsOf(state, replica) && label !== replica && rightsOf(state, label) > 0)
    throw new InvalidArgumentError(
      `The rights belong to the exact id ${label}. Open the document with the option unsafeReplicaId instead of replica.`,
    );
  checkRights(replica, amount, rightsOf(state, replica));
  let left = amount;
  const changes = state.store.flatMap((generation) => {
    const part = Math.min(left, boundedCounter.rights(generation.state, replica));
    if (part <= 0) return [];
    left -= part;
    return [{ ...generation, state: take(generation.state, part) }];
  });
  return changed(changes);
}
