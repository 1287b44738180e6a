/** The name of a node, unique in its cluster and never changed. 1 to 64 characters of `[A-Za-z0-9._-]`. */
export type NodeId = string;

const pattern: RegExp = /^[A-Za-z0-9._-]{1,64}$/;

/** Whether a value is a valid node id. */
export function isNodeId(id: unknown): id is NodeId {
  return typeof id === "string" && pattern.test(id);
}
