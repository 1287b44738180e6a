import type { Client } from "@coterie/cluster";
import { Body, Controller, Get, Inject, Module, Param, ParseIntPipe, Post } from "@nestjs/common";
import { IsEmail } from "class-validator";
import { COTERIE, CoterieModule } from "./coterie.module";
import { email } from "./email";

export class EmailDto {
  @IsEmail() to!: string;
}

@Controller("emails")
export class EmailsController {
  constructor(@Inject(COTERIE) private readonly coterie: Client) {}

  @Post()
  async send(@Body() body: EmailDto) {
    const tasks = await this.coterie.tasks();
    // A job's input must be plain data, and a DTO is an instance of a class.
    return { id: await tasks.add(email, { ...body }) };
  }

  @Get(":id")
  async status(@Param("id", ParseIntPipe) id: number) {
    const tasks = await this.coterie.tasks();
    const job = await tasks.get(email, id);
    return { status: job?.status ?? "unknown", output: job?.output };
  }
}

@Module({ imports: [CoterieModule], controllers: [EmailsController] })
export class AppModule {}
