export * from "@coterie/node-kit/web-client";
export {
  /** @deprecated Use `WebSocketLink`. */
  WebSocketLink as PageLink,
  /** @deprecated Use `WebSocketLinkSettings`. */
  type WebSocketLinkSettings as PageLinkSettings,
} from "@coterie/node-kit/web-client";
