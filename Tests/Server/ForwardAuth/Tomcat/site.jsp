<%-- Serves the handlers of Tests/Testing/Spellings/SiteHandler.cs. Tomcat has chosen the mapping, and this page only names it. --%>
<%@ page session="false" trimDirectiveWhitespaces="true" import="java.util.*, java.util.concurrent.*" %>
<%!
    private final Map<String, Integer> runs = new ConcurrentHashMap<>();

    private final Map<String, String> handlers = Map.of(
        "POST /login", "login",
        "GET /login", "form",
        "GET /report", "report",
        "GET /s/aB", "link-aB",
        "GET /s/Ab", "link-Ab",
        "POST /logins", "logins",
        "POST /admin/login", "admin",
        "POST /login/help", "help");
%>
<%
    // HttpServlet runs doGet for HEAD.
    String method = request.getMethod().equals("HEAD") ? "GET" : request.getMethod();
    String path = request.getServletPath() + Objects.toString(request.getPathInfo(), "");
    String handler = handlers.get(method + " " + path);
    if (handler != null) {
        runs.merge(handler, 1, Integer::sum);
        response.setHeader("Handler", handler);
    } else if (path.equals("/runs")) {
        response.setIntHeader("Runs", runs.getOrDefault(request.getParameter("of"), 0));
    } else if (!path.equals("/ready")) {
        response.setStatus(404);
    }
%>
