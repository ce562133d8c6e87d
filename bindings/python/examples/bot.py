import os

import columba

with columba.Device("bot", "bot-data", token=os.environ.get("BOT_TOKEN")) as bot:
    bot.connect()
    print("ready", flush=True)
    for message in bot.incoming():
        bot.reply(message, f"You said: {message.text[:1000]}")
