// A process may have several copies of this package, so the symbol is registered.
const mark: symbol = Symbol.for("coterie.store.withoutResults");

/**
 * Marks a transaction whose caller reads only `succeeded` and `revision`. Its `results` may then be empty, which saves every
 * member from encoding and keeping the previous values.
 */
export const withoutResults = <Txn extends object>(txn: Txn): Txn => ({ ...txn, [mark]: true });

export const isWithoutResults = (txn: object): boolean => mark in txn;

const repeated: symbol = Symbol.for("coterie.store.repeated");

/** Marks a transaction whose caller recovers from an unknown outcome. If it is forwarded, it does not wait for a silent member. */
export const asRepeatable = <Txn extends object>(txn: Txn): Txn => ({ ...txn, [repeated]: true });

export const isRepeatable = (txn: object): boolean => repeated in txn;
