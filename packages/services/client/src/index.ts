export * from "@coterie/cluster/client";
