export { UnencodableMessageError } from "@coterie/node-kit/rpc";
export { DiskError, DiskFullError, JournalCorruptError } from "@coterie/storage/errors";
export { ChannelInUseError } from "@coterie/transport";
export { addressesOfSeed } from "#node/node/seeds/seed-addresses";
export { fingerprint } from "./core/membership/fingerprint.ts";
export { type MembershipSettings, type Preset, presets } from "./core/membership/settings.ts";
export * from "./core/membership/split-brain.ts";
export { ringNeighbours } from "./core/overlay.ts";
export type { Peers } from "./core/peers.ts";
export * from "./errors.ts";
export * from "./node/dissemination/gossip-channel.ts";
export {
  createReplicatedMap,
  type MapChange,
  type MapVersion,
  type ReplicatedMap,
  type ReplicatedMapHandle,
} from "./node/map-node.ts";
export type {
  ClusterEvent,
  FollowOptions,
  GossipMembership,
  ManagedMembership,
  Member,
  MemberChange,
  Membership,
  MembershipEvents,
  ReadyOptions,
} from "./node/membership/membership.ts";
export { createMembership, type MembershipHandle } from "./node/membership/membership-node.ts";
export type { Answer, QueryOptions } from "./node/membership/queries.ts";
export { isSeed } from "./node/seeds/seed-patterns.ts";
export { withSeedLookup } from "./node/seeds/seeds.ts";
export type {
  BroadcastOptions,
  FloodingOptions,
  Forwarding,
  MembershipOptions,
  ReplicatedMapOptions,
  RumorsOptions,
} from "./options.ts";
