"""group_bot.py URL JWT CA: prints each message with its file's hash, and answers questions."""
import hashlib
import sys
import tempfile

import columba

url, jwt, ca_file = sys.argv[1:]
with columba.Device("bot", "bot", gateway=url, jwt=jwt, ca_file=ca_file, timeout=60,
                    plain_files=True) as bot:
    bot.connect()
    print("ready", flush=True)
    for message in bot.incoming():
        digest = ""
        if message.media_url:
            with tempfile.TemporaryDirectory() as folder:
                digest = hashlib.sha256(bot.download(message, folder).read_bytes()).hexdigest()
        print(message.sender, message.text, digest, sep="\t", flush=True)
        if message.text.endswith("?"):
            bot.send(message.text.replace("?", "!"), to=message.conversation)
