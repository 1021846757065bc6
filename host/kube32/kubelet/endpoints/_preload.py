"""POST /preload: compiles the module of a pod that is about to migrate here, while the pod still serves."""

import re

from aiohttp import web

from kube32.client.api import ApiError
from kube32.contract import text
from kube32.kubelet.endpoints.answers import bad_request, json_answer, not_found
from kube32.kubelet.inputs.images import ImageError, Images
from kube32.model.images import module_of


async def answer_preload(images: Images, request: web.BaseRequest, segments: list[str]) -> web.StreamResponse:
    """Responds once the module is compiled. Raises Refusal."""
    image, digest = request.query.get("image", ""), request.query.get("digest", "")
    limit = request.query.get("memoryLimit")
    if not module_of(image):
        raise bad_request(text.statuses.image_invalid(image=image))
    if not re.fullmatch(r"[0-9a-f]{64}", digest):
        raise bad_request(text.code.digest())
    if limit is not None and not re.fullmatch(r"[0-9]{1,19}", limit):
        raise bad_request(
            text.answers.query_invalid(name="memoryLimit", rule="a number of bytes", value=limit)
        )
    try:
        await images._preload(image, digest, None if limit is None else int(limit))
    except ImageError as error:
        raise (not_found if error.pull else bad_request)(error.message) from None
    except (ApiError, OSError) as error:
        raise not_found(str(error)) from None
    return json_answer({})
