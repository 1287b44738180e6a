// An instance of a state machine has one state, so it serves one member or follower at a time.

/** The key under which a wrapper of a state machine has the instance. */
export const wrapped: unique symbol = Symbol("wrapped");

const users: WeakMap<object, { readonly name: string; readonly failed: AbortSignal }> = new WeakMap();

/**
 * Reserves an instance until the result is called, or the host has failed. A simulated crash does neither, so a user of the same
 * `name` may take the instance over. Throws `Refusal`.
 */
export function reserveInstance(
  machine: { readonly [wrapped]?: object },
  name: string,
  failed: AbortSignal,
  Refusal: new (message: string) => Error,
): () => void {
  const instance = machine[wrapped] ?? machine;
  const first = users.get(instance);
  if (first !== undefined && first.name !== name && !first.failed.aborted)
    throw new Refusal(
      `The ${first.name} and the ${name} have the same instance of a state machine, so each would change the other's state. Pass a new instance to each, or give a state machine in memory a method fresh() that returns one.`,
    );
  const user = { name, failed };
  users.set(instance, user);
  return () => void (users.get(instance) === user && users.delete(instance));
}
