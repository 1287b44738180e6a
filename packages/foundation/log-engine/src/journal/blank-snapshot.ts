import { values } from "@coterie/state-machine";

/**
 * Whether a replica's snapshot shows that its state has no data, whatever the state machine is. Even the key of an empty list
 * could be data. False for no bytes at all, which stand for a state that is too large to look at.
 */
export function isBlank(snapshot: Uint8Array): boolean {
  if (snapshot.length === 0) return false;
  const sessionBytes = new DataView(snapshot.buffer, snapshot.byteOffset).getUint32(0, true);
  const state = snapshot.subarray(4 + sessionBytes);
  if (state.every((byte) => byte === 0)) return true;
  try {
    const value = values<object>().decode(state);
    if (value instanceof Map || value instanceof Set) return value.size === 0;
    return (Array.isArray(value) || value?.constructor === Object) && Object.keys(value).length === 0;
  } catch {
    return false;
  }
}
