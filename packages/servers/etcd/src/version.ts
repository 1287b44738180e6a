/** The release of etcd whose behaviour the server has. Clients use it to decide which features they can use. */
export const version = "3.6.14";
export const clusterVersion = "3.6.0";
