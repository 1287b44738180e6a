import type { Client } from "@coterie/cluster";
import { Inject, Injectable, Module, type OnApplicationBootstrap } from "@nestjs/common";
import { COTERIE, CoterieModule } from "./coterie.module";
import { email } from "./email";

@Injectable()
export class EmailWorker implements OnApplicationBootstrap {
  constructor(@Inject(COTERIE) private readonly coterie: Client) {}

  async onApplicationBootstrap() {
    const tasks = await this.coterie.tasks();
    // Replace this with your own work.
    await tasks.work(email, ({ input }) => `Sent to ${input.to}`, { concurrency: 5 });
  }
}

@Module({ imports: [CoterieModule], providers: [EmailWorker] })
export class WorkerModule {}
