import asyncio
import os

import columba


async def main() -> None:
    token, passphrase = os.environ.get("BOT_TOKEN"), os.environ["BOT_PASSPHRASE"]
    async with columba.AsyncDevice("bot", "bot-data", token=token, passphrase=passphrase) as bot:
        await bot.connect()
        print("ready", flush=True)
        async for message in bot.incoming():
            await bot.reply(message, f"You said: {message.text[:1000]}")


asyncio.run(main())
