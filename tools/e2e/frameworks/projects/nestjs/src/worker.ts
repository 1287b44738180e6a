import { NestFactory } from "@nestjs/core";
import { WorkerModule } from "./worker.module";

void NestFactory.createApplicationContext(WorkerModule).then((app) => app.enableShutdownHooks());
