/** The record of a folder that has helped to found an agreement. Marks follow from ids: 10 for a, 20 for b. */
export function founded(id, acceptors) {
  const charter = acceptors.toSorted().map(firstMarkOf).join();
  const seat = {
    mark: firstMarkOf(id),
    restoredAt: 0,
    charter,
    isBound: acceptors.includes(id),
    isAdopted: false,
  };
  return { promised: undefined, lives: 0, seat };
}

export const firstMarkOf = (id) => 10 * (id.charCodeAt(0) - 96);
