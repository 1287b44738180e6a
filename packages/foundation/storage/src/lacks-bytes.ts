/** Whether a copy into a `Uint8Array` would silently lose the value, as it does with a text. An array of numbers is copied. */
export function lacksBytes(value: ArrayLike<unknown>): boolean {
  return typeof value === "string" ? value !== "" : value.length === undefined;
}
