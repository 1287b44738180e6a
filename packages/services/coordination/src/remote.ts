// Coordination for clients without a disk, and the methods with which a gateway serves them.
export { type RemoteCoordinationOptions, remoteCoordination } from "./remote/client.ts";
export { coordinationMethods } from "./remote/methods.ts";
