"""Compares the table or view that a caller wants with the existing one."""

from trivet._proto import admin
from trivet.errors import AlreadyExists


def check_settings(wanted: admin.CreateTableRequest | admin.CreateViewRequest, found: admin.TableInfo) -> None:
    """Raises `AlreadyExists` if the settings differ."""
    if different := "; ".join(_differences(wanted, found)):
        raise AlreadyExists(f"{found.name} exists, but {different}: use alter_table() or another name", "TABLE_EXISTS")


def _differences(wanted: admin.CreateTableRequest | admin.CreateViewRequest, found: admin.TableInfo) -> list[str]:
    """The settings that differ. Shards do not count, because the cluster splits and merges them.

    The kind and the default time to live always count. Other settings count if the caller names them.
    """
    settings: dict[str, tuple[object, object]] = {}
    if isinstance(wanted, admin.CreateTableRequest):
        if found.view:
            return ["it is a view"]
        settings["partitioning"] = (_partitioning(found.partitioning), _partitioning(wanted.partitioning))
        settings["default_ttl"] = (found.default_ttl_ms / 1000 or None, wanted.default_ttl_ms / 1000 or None)
        if wanted.group_delimiter:
            settings["group_delimiter"] = (found.group_delimiter or None, wanted.group_delimiter)
        if wanted.read_replicas:
            settings["read_replicas"] = (found.read_replicas, wanted.read_replicas)
        if wanted.owner:
            settings["owner"] = (found.owner or None, wanted.owner)
        if wanted.beside and wanted.beside not in found.family:
            settings["beside"] = (next((name for name in found.family if name != found.name), None), wanted.beside)

    if wanted.replication:
        settings["replication"] = (found.desired_replication or found.replication, wanted.replication)
    if wanted.HasField("history_ms"):
        settings["history"] = (found.history_ms / 1000, wanted.history_ms / 1000)
    return [f"{name} is {has!r}, not {meant!r}" for name, (has, meant) in settings.items() if has != meant]


def _partitioning(number: int) -> str:
    return "hash" if number == admin.HASH else "range"
