import type { Random } from "@coterie/node-kit";

/** 32 hexadecimal digits. Pass the host's own `random`, because two forks with the same label draw the same keys. */
export function drawKey(random: Random): string {
  let key = "";
  for (let i = 0; i < 8; i++) key += (0x1_0000 | (random.uint32() >>> 16)).toString(16).slice(1);
  return key;
}

const given: unique symbol = Symbol.for("coterie.idempotencyKey");

/** Options for a task whose work already has an idempotency key, such as the task of a workflow's step. */
export function keyedBy(key: string): object {
  return { [given]: key };
}

/** The key of `keyedBy`. */
export function keyOption(options: object): string | undefined {
  return (options as { readonly [given]?: string })[given];
}
