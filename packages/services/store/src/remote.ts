// The store for clients without a copy, and the methods with which a gateway serves them.
export { type RemoteStoreOptions, remoteStore } from "./remote/remote-store.ts";
export { type StoreMethodsOptions, storeMethods } from "./remote/store-methods.ts";
