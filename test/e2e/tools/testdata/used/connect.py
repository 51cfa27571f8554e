"""Opens Medusa's session once. Its commands retry for minutes."""
import os
import pathlib

from medusa.cassandra_utils import CqlSessionProvider
from medusa.config import load_config

config = load_config({}, pathlib.Path("medusa.ini"))
with CqlSessionProvider([os.environ["NODE"]], config).new_session() as session:
    print(config.storage.bucket_name, *[row.id for row in session.execute("SELECT id FROM shop.orders")])
