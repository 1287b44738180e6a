import { type Client, openCluster } from "@coterie/cluster";
import { Global, Inject, Module, type OnApplicationShutdown } from "@nestjs/common";

export const COTERIE = Symbol("Coterie");

@Global()
@Module({ providers: [{ provide: COTERIE, useFactory: () => openCluster() }], exports: [COTERIE] })
export class CoterieModule implements OnApplicationShutdown {
  constructor(@Inject(COTERIE) private readonly coterie: Client) {}

  // Nest calls this after open requests have ended. It lets running jobs end.
  async onApplicationShutdown() {
    await this.coterie.close();
  }
}
