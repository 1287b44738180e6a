// The types of the drivers must fit the outbox's own.
import type { DatabaseSync } from "node:sqlite";
import type { ClusterHandle } from "@coterie/cluster";
import type { PoolClient } from "pg";
import type { PostgresClient, Services, SqliteDatabase } from "../src/index.ts";

export const sqlite = (database: DatabaseSync): SqliteDatabase => database;
export const postgres = (client: PoolClient): PostgresClient => client;
export const services = (cluster: ClusterHandle): Promise<Services> => cluster.services(["queues", "tasks"]);
