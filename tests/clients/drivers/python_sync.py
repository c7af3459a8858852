"""The driver of the synchronous Python client."""

import python_driver

if __name__ == "__main__":
    python_driver.main(synchronous=True)
