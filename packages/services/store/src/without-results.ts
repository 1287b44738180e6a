// A process may have several copies of this package, so the symbol is registered.
const mark: symbol = Symbol.for("coterie.store.withoutResults");

/**
 * Marks a transaction whose caller reads only `succeeded` and `revision`. Its `results` may then be empty, which saves every
 * member from encoding and keeping the previous values.
 */
export const withoutResults = <Txn extends object>(txn: Txn): Txn => ({ ...txn, [mark]: true });

export const isWithoutResults = (txn: object): boolean => mark in txn;
