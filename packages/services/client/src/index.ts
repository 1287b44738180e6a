export * from "@coterie/cluster/internal/client";
