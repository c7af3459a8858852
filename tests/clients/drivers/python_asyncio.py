"""The driver of the Python client for asyncio."""

import python_driver

if __name__ == "__main__":
    python_driver.main(synchronous=False)
