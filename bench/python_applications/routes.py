import json

from kube32._server import Request, _result, route


@route("/rooms/<name>")
def room(request, name):
    return {"room": name, "unit": request.query["unit"], "user": request.cookies["user"]}


for number in range(60):
    head = f"GET /rooms/attic%20{number}?unit=C&at={number}\nCookie: user=ada; theme=dark"
    body = json.dumps(_result(Request(head.encode(), b"")))
print(len(body))
