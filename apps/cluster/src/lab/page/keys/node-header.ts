/** In a request for a key, chooses the node. In the response, names the node that has answered. */
export const nodeHeader = "coterie-node";
