-- Runs one health script with no more than Argo CD gives it. Standard input is a chunk that returns the script and the object.
-- The output is the verdict on one line, followed by the message.
local source, object = assert(loadstring(io.read("*a")))()

-- Argo CD also opens package and a part of os. They are left out, because here they would lead to the closed libraries.
local globals = { obj = object, table = table }
for name in ("assert error ipairs next pairs pcall select tonumber tostring type unpack"):gmatch("%S+") do
  globals[name] = _G[name]
end
-- Strings have methods only if the string library is open.
debug.setmetatable("", nil)

local health = setfenv(assert(loadstring(source, "health script")), globals)()
assert(type(health) == "table", "the script returned no table")
assert(health.message == nil or type(health.message) == "string", "the message is no string")
io.write(health.status, "\n", health.message or "")
