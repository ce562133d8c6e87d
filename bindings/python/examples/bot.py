import os

import columba

token, passphrase = os.environ.get("BOT_TOKEN"), os.environ["BOT_PASSPHRASE"]
with columba.Device("bot", "bot-data", token=token, passphrase=passphrase) as bot:
    bot.connect()
    print("ready", flush=True)
    for message in bot.incoming():
        bot.reply(message, f"You said: {message.text[:1000]}")
