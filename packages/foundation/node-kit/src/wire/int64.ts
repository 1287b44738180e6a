/**
 * The low and the high 32 bits of a 64-bit integer, each with a sign. Throws if the value is out of range. @bufbuild/protobuf has
 * such a function only in its main module, which would load 50 more modules into every process.
 */
export function halvesOf(
  value: string | number | bigint,
  type: "int64" | "uint64",
): { readonly lo: number; readonly hi: number } {
  const whole = BigInt(value);
  const wrapped = type === "int64" ? BigInt.asIntN(64, whole) : BigInt.asUintN(64, whole);
  if (wrapped !== whole) throw new RangeError(`invalid ${type}: ${value}`);
  return { lo: Number(BigInt.asIntN(32, whole)), hi: Number(BigInt.asIntN(32, whole >> 32n)) };
}
