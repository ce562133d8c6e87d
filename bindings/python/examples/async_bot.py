import asyncio
import os

import columba


async def main() -> None:
    async with columba.AsyncDevice("bot", "bot-data", token=os.environ.get("BOT_TOKEN")) as bot:
        await bot.connect()
        print("ready", flush=True)
        async for message in bot.incoming():
            await bot.reply(message, f"You said: {message.text[:1000]}")


asyncio.run(main())
