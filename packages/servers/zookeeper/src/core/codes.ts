/** Types of requests. */
export const op = {
  create: 1,
  delete: 2,
  exists: 3,
  getData: 4,
  setData: 5,
  getAcl: 6,
  setAcl: 7,
  getChildren: 8,
  sync: 9,
  ping: 11,
  getChildren2: 12,
  check: 13,
  multi: 14,
  create2: 15,
  reconfig: 16,
  checkWatches: 17,
  removeWatches: 18,
  createContainer: 19,
  createTtl: 21,
  multiRead: 22,
  auth: 100,
  setWatches: 101,
  sasl: 102,
  getEphemerals: 103,
  getAllChildrenNumber: 104,
  setWatches2: 105,
  addWatch: 106,
  whoAmI: 107,
  closeSession: -11,
} as const;

export const code = {
  ok: 0,
  runtimeInconsistency: -2,
  marshalling: -5,
  unimplemented: -6,
  badArguments: -8,
  newConfigNoQuorum: -13,
  reconfigInProgress: -14,
  noNode: -101,
  noAuth: -102,
  badVersion: -103,
  noChildrenForEphemerals: -108,
  nodeExists: -110,
  notEmpty: -111,
  invalidAcl: -114,
  authFailed: -115,
  noWatcher: -121,
  notReadOnly: -119,
  reconfigDisabled: -123,
  authRequired: -124,
  quotaExceeded: -125,
} as const;

/** Types of watch events. */
export const event = { created: 1, deleted: 2, dataChanged: 3, childrenChanged: 4 } as const;

/** Thrown if an operation fails. The error code is sent to the client. */
export class KeeperException extends Error {
  readonly errorCode: number;
  constructor(errorCode: number) {
    super(`ZooKeeper error ${errorCode}`);
    this.errorCode = errorCode;
  }
}
