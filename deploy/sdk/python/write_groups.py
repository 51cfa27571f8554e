"""Writes csm_sdk/generated/groups.py: a typed method such as `client.clusters.get` for each generated function."""

import ast
import keyword
import re
from pathlib import Path

GENERATED = Path("csm_sdk/generated")
HEADER = """import builtins, datetime
from collections.abc import Iterator
from typing import Any
from ..group import Group as _Group
from .client import Client as _Client
from .types import UNSET, File, Unset
"""


def method_name(group: str, operation: str) -> str:
    """Leaves out the noun that the group says. revoke_certificates keeps it, to differ from revoke_certificate."""
    singular = re.sub("ies$", "y", group).removesuffix("s")
    noun = f"{group}|{singular}" if operation.startswith(("list_", "search_")) else singular
    name = re.sub(f"_({noun})(?=_|$)", "", operation, count=1)
    return f"{name}_" if keyword.iskeyword(name) else name


def find(pattern: str, source: str) -> str:
    return str(re.findall(pattern, source)[0])


def annotation(node: ast.expr | None) -> str:
    assert node
    return ast.unparse(node).replace("list[", "builtins.list[")  # the method list hides the type


def method(group: str, file: Path) -> str:
    source = file.read_text()
    function = next(f for f in ast.parse(source).body if isinstance(f, ast.FunctionDef) and f.name == "sync_detailed")
    ids = [a for a in function.args.args if a.arg != "tenant" or group == "tenants"]
    options = [(a, default) for a, default in zip(function.args.kwonlyargs, function.args.kw_defaults) if a.arg != "client"]
    parameters = ["self"] + [f"{a.arg}: {annotation(a.annotation)}" + (" | None = None" if i else "") for i, a in enumerate(ids)]
    parameters += ["*"] if options else []
    parameters += [f"{a.arg}: {annotation(a.annotation)}" + (f" = {ast.unparse(d)}" if d else "") for a, d in options]
    result, call = find(r"^Response\[(.*)\]$", annotation(function.returns)), "_call"
    if result.startswith("Page"):
        page = GENERATED / "models" / (find(rf"models\.(\w+) import {result}\n", source) + ".py")
        result, call = "Iterator[" + find(r"items: .*?list\['?(\w+)", page.read_text()) + "]", "_items"
    summary, path = (ast.get_docstring(function) or "").split("\n\n")[0], find('"url": "(.*?)"', source)
    arguments = f"[{', '.join(a.arg for a in ids)}], dict({', '.join(f'{a.arg}={a.arg}' for a, _ in options)})"
    return f"""
    def {method_name(group, file.stem)}({", ".join(parameters)}) -> {result}:
        {summary!r}
        result: {result} = self.{call}("{group}.{file.stem}", {path!r}, {arguments})
        return result
"""


def import_models_lazily() -> str:
    """Loads each of the hundreds of models at its first use (PEP 810). Returns the statement that imports them all."""
    index = GENERATED / "models/__init__.py"
    source = index.read_text()
    index.write_text(re.sub("^from ", "lazy from ", source, flags=re.MULTILINE))

    names = re.findall(r"from \.\w+ import (\w+)", source)
    return f"lazy from .models import {', '.join(names)}\n"


def main() -> None:
    classes = HEADER + import_models_lazily()
    client = '\nclass Groups(_Client):\n    tenant: str = "default"\n'
    for folder in sorted(GENERATED.glob("api/[a-z]*")):
        group, files = folder.name, sorted(folder.glob("[a-z]*.py"))
        if len({method_name(group, file.stem) for file in files}) < len(files):
            raise SystemExit(f"two operations with the tag {group} would have the same method; rename the newer one")
        name = group.title().replace("_", "") + "Methods"
        classes += f"\nclass {name}(_Group):" + "".join(method(group, file) for file in files)
        client += f"\n    @property\n    def {group}(self) -> {name}:\n        return {name}(self, self.tenant)\n"
    (GENERATED / "groups.py").write_text(classes + client)


if __name__ == "__main__":
    main()
