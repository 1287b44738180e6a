import type { Client, Task } from "@coterie/cluster";
import {
  Body,
  Controller,
  Inject,
  Injectable,
  Module,
  type OnApplicationBootstrap,
  Post,
} from "@nestjs/common";
import { IsEmail } from "class-validator";
import { COTERIE, CoterieModule } from "./coterie.module";

export class EmailDto {
  @IsEmail() to!: string;
}

@Injectable()
export class EmailWorker implements OnApplicationBootstrap {
  constructor(@Inject(COTERIE) private readonly coterie: Client) {}

  async onApplicationBootstrap() {
    const tasks = await this.coterie.tasks();
    // Replace this with your own work.
    await tasks.work("email", ({ input }: Task<EmailDto>) => `Sent to ${input.to}`);
  }
}

@Controller("emails")
export class EmailsController {
  constructor(@Inject(COTERIE) private readonly coterie: Client) {}

  @Post()
  async send(@Body() email: EmailDto) {
    const tasks = await this.coterie.tasks();
    // A job's input must be plain data, and a DTO is an instance of a class.
    return tasks.run<string>("email", { ...email });
  }
}

@Module({ imports: [CoterieModule], controllers: [EmailsController], providers: [EmailWorker] })
export class AppModule {}
