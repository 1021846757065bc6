# A page that switches a lamp, after a login. It is plain HTTP, so use it only on a network that you trust.
import os
import time

from kube32 import Device, Response, route, state

PAGE = '<!doctype html><meta name="viewport" content="width=device-width"><h1>{}</h1><form method="post" {}</form>'
LOGIN = 'action="login"><input type="password" name="password"> <button>Log in</button>'

lamp = Device("lamp")
sessions = []
failed_at = None
if not (password := state.load()):
    state.save(password := os.urandom(6).hex())
print("The password is", password)  # kubectl logs deployment/phone-page


def page(title, form, status=200):
    return Response(PAGE.format(title, form), status, "text/html; charset=utf-8")


@route("/login", methods=("POST",))
def login(request):
    global failed_at
    if failed_at is not None and 0 <= time.ticks_diff(time.ticks_ms(), failed_at) < 2000:
        return page("Wait a moment", LOGIN, 429)
    if request.form().get("password") != password:
        failed_at = time.ticks_ms()
        return page("Wrong password", LOGIN, 401)
    sessions.append(os.urandom(16).hex())
    del sessions[:-5]
    cookie = f"session={sessions[-1]}; HttpOnly; SameSite=Strict"
    return Response(status=303, headers={"Location": ".", "Set-Cookie": cookie})


@route("/", methods=("GET", "POST"))
def index(request):
    if request.cookies.get("session") not in sessions:
        return page("Log in", LOGIN, 401)
    if request.method == "POST":
        lamp.act("toggle")
        return Response(status=303, headers={"Location": "."})
    return page(f"The lamp is {'on' if lamp.read()['on'] else 'off'}", "><button>Switch</button>")
