"""Runs the campaign for a caller that has one instance, and no model or manifest."""

from __future__ import annotations

import inspect
from collections.abc import Mapping
from dataclasses import replace
from enum import Enum
from functools import partial

from quorate.harness.adapter import Adapter
from quorate.harness.direct import DirectAdapter
from quorate.harness.evidence.modules import implementation_modules
from quorate.harness.evidence.record import recording
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.cpython_fallback import uncompiled, under_cpython
from quorate.language.instance import Instance, instantiate
from quorate.support.omissions import Omission, OmissionKind
from quorate.traces.trace import Setting, stored

from ...specs.confirmed_instances import confirmed_or_uncompiled
from ...specs.second_opinion.aliasing import may_differ
from ...specs.string_coverage import untried_in
from ..stages import CampaignStage
from .campaign import InstanceFamily, run
from .inputs import ConformanceOptions
from .result import Conformance, with_evidence

_NO_FAMILY = replace(
    OmissionKind.UNRUN_STAGE.of(CampaignStage.LARGER.value, "it needs the spec's class"),
    own_remedy="give the class to `quorate.api.conform`",
)


def run_from(instance: Instance, adapter: Adapter, options: ConformanceOptions) -> Conformance:
    """Run the campaign in an instance that CPython agrees with, and in larger ones of its spec."""
    doubts: list[Omission] = []
    if instance.is_as_written and may_differ(instance):
        instance, opinion = confirmed_or_uncompiled(instance)
        doubts += opinion.doubts()
        if options.larger is not None and not instance.compiled:
            options = replace(options, larger=uncompiled(options.larger))
    family = None
    if instance.is_as_written:
        family = InstanceFamily(
            model=instance.name,
            make=partial(_resized, instance),
            properties=() if instance.flaws else None,
            threshold=partial(_threshold, adapter),
        )
    elif CampaignStage.LARGER in options.stages:
        doubts.append(_NO_FAMILY)
    spec = instance.arguments.spec if instance.arguments else None
    with recording(adapter, spec, is_campaign=True) as record:
        result = run(instance, adapter, options, family)
    result = with_evidence(result, record, instance)
    return replace(result, left_out=(*doubts, *result.left_out, *untried_in(instance)))


def _resized(instance: Instance, settings: Mapping[str, Setting]) -> Instance:
    """The instance with other parameters; under CPython if the compiler refuses that size."""
    if settings == stored(instance.parameters):
        return instance
    given = instance.arguments
    assert given is not None
    # Settings have only the names of enum members, and no size changes those.
    members = {
        name: value for name, value in instance.parameters.items() if isinstance(value, Enum)
    }
    parameters = {**settings, **members}
    refused = None
    if instance.compiled:
        try:
            made = instantiate(given.spec, parameters, instance.flaws, given.properties)
            return made.declaring(instance.roles)
        except SpecErrors as errors:
            refused = errors
    made = under_cpython(given.spec, parameters, instance.flaws, given.properties, refused=refused)
    return made.declaring(instance.roles)


def _threshold(adapter: Adapter) -> int:
    from ..thresholds import threshold_of

    code = adapter.implementation if isinstance(adapter, DirectAdapter) else adapter
    module = inspect.getmodule(code)
    return threshold_of(implementation_modules(module)) if module else 0
